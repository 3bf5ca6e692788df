// What answers at https://mfa.example.org: a balancer in front of the nodes, or the portal's host in a DMZ.
const fs = require('fs');
const path = require('path');
const { RealProxy } = require('../../harness/proxy.js');
const { CERTIFICATE, KEY } = require('./network.js');

class Entrance {
  /** It must be the first host of the network: the balancer listens at 127.0.0.1. */
  constructor(network, company) {
    const nodes = [...company.said.matchAll(/apps https:\/\/([\d.:]+)/g)].map(([, address]) => address);
    const certificate = path.join(company.config, '../../https.pem');
    Object.assign(this, { network, nodes, certificate, host: network.addHost('mfa.example.org') });
  }

  /** Starts HAProxy with the lines of docs/cluster/reverse-proxy.md. */
  async openBalancer() {
    const nodes = this.nodes.map((address) => address.split(':')[1]);
    this.balancer = new RealProxy('haproxy', { port: 443, certificate: CERTIFICATE, key: KEY, authority: this.certificate, nodes });
    this.host.servers.push(this.balancer);
    await this.balancer.start();
  }

  /** Puts the portal's host in the balancer's place, for browsers and for applications. */
  async openDmz() {
    await this.balancer.stop();
    fs.writeFileSync(`${this.host.folder}/portal.toml`, `nodes = ${JSON.stringify(this.nodes)}
ca_file = "${this.certificate}"
[https]
listen = "${this.host.address}:443"
certificate_file = "${CERTIFICATE}"
key_file = "${KEY}"
`);
    await this.network.serve(this.host, 'watchword portal --config portal.toml');
  }
}

module.exports = { Entrance };
