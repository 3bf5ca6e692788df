//! Telephones that get calls by SIP: SIPp with a scenario for each way to answer, and baresip.

use std::fs;
use std::net::{SocketAddr, UdpSocket};
use std::process::Command;

use data_encoding::HEXLOWER;
use md5::{Digest, Md5};
use tempfile::TempDir;

use crate::{Process, free_port, sh};

/// Recorded packets of pressed keys. SIPp sends them with raw sockets, for which it must be root.
const KEYS: &str = "/usr/share/sip-tester/dtmf_2833";

/// How a phone reacts to a call.
pub enum CalleeBehaviour {
    /// Answers, and presses these keys.
    Presses(&'static str),
    /// Answers, and hangs up.
    HangsUp,
    /// Answers through a PBX that does not pass on any keys.
    Deaf,
    /// Rings, and then answers with this status, such as `486 Busy Here`.
    Says(&'static str),
    /// Answers with this status without ringing.
    Refuses(&'static str),
    /// Rings until the caller gives up.
    Rings,
}

/// A PBX that ends when it has got the expected number of calls.
pub struct Sipp {
    process: Process,
    /// Its address.
    pub address: SocketAddr,
    _dir: TempDir,
}

impl Sipp {
    /// Waits for a call to any number.
    pub fn start(manner: &CalleeBehaviour) -> Self {
        Self::start_each(&[("", manner)])
    }

    /// Waits for a call to each of these numbers.
    pub fn start_each(phones: &[(&str, &CalleeBehaviour)]) -> Self {
        Self::run(phones.len(), |_| by_number(phones))
    }

    /// Waits for two calls to `number`, or for a registration and a call. The caller is `4711`, who
    /// must know the password. An attempt that fails counts, too.
    pub fn start_guarded(password: &str, number: &str, manner: &CalleeBehaviour) -> Self {
        Self::run(2, |address| guarded(password, &format!("sip:{number}@{address}"), manner))
    }

    fn run(calls: usize, steps: impl FnOnce(SocketAddr) -> String) -> Self {
        let dir = tempfile::Builder::new().prefix("sipp-").tempdir().expect("a directory");
        let (address, media) = (free_port(), free_port());
        let scenario = format!(
            r#"<?xml version="1.0" encoding="ISO-8859-1" ?>
<scenario name="callee">
{}<label id="end"/>
<Reference variables="caller"/>
</scenario>
"#,
            steps(address)
        );
        fs::write(dir.path().join("callee.xml"), scenario).expect("written");
        let mut command = Command::new("sipp");
        command.current_dir(dir.path()).args(["-sf", "callee.xml", "-m", &calls.to_string()]);
        command.args(["-i", "127.0.0.1", "-mi", "127.0.0.1", "-nostdin"]);
        command.args(["-timeout", "60s", "-trace_msg", "-message_file", "messages"]);
        command.args(["-p", &address.port().to_string(), "-mp", &media.port().to_string()]);
        let process = Process::spawn("sipp", &mut command);
        process.wait_for_datagrams(address);
        Self { process, address, _dir: dir }
    }

    /// Waits until all calls have ended as the scenario expects. Returns the output.
    pub fn ended(mut self) -> String {
        let status = self.process.wait();
        let said = fs::read_to_string(self._dir.path().join("messages")).unwrap_or_default();
        assert!(status.success(), "{}\n{said}", self.process);
        said
    }
}

/// Jumps to the end of the scenario.
const END: &str = "<nop next=\"end\"/>\n";
/// A message without a body.
const NO_BODY: &str = "Content-Length: 0\n";

/// Reacts to each call in the manner of the phone that was called.
fn by_number(phones: &[(&str, &CalleeBehaviour)]) -> String {
    let (mut finds, mut goes, mut takes) = (String::new(), String::new(), String::new());
    for (place, (number, manner)) in phones.iter().enumerate() {
        let number = number.replace('+', "[+]");
        finds += &format!(
            r#"<ereg regexp="^INVITE sip:{number}" search_in="msg" assign_to="is_{place}"/>"#
        );
        goes += &format!("<nop test=\"is_{place}\" next=\"phone_{place}\"/>\n");
        takes += &format!("<label id=\"phone_{place}\"/>\n{}{END}", taken(manner));
    }
    format!("{}{goes}{END}{takes}", invited(&finds))
}

/// Demands a password: for a registration, as a registrar does (RFC 3261 section 22.2), and for a
/// call to `callee`, as a proxy does (section 22.3).
fn guarded(password: &str, callee: &str, manner: &CalleeBehaviour) -> String {
    // SIPp can check an Authorization, but no Proxy-Authorization. Without qop the response is the
    // same each time (RFC 2617 section 3.2.2.1), so the scenario compares it.
    let hash = |text: String| HEXLOWER.encode(&Md5::digest(text));
    let (who, what) = (hash(format!("4711:pbx:{password}")), hash(format!("INVITE:{callee}")));
    let response = hash(format!("{who}:2617:{what}"));
    let demand = "Digest realm=\"pbx\", nonce=\"2617\"";
    let from_caller = answer(
        "407 Proxy Authentication Required",
        &format!("Proxy-Authenticate: {demand}\n{NO_BODY}"),
    );
    let from_registrant = answer(
        "401 Unauthorized",
        &format!("WWW-Authenticate: {demand}, algorithm=MD5, qop=\"auth\"\n{NO_BODY}"),
    );
    let invited = invited(&format!(
        r#"<ereg regexp="response=.{response}" search_in="hdr" header="Proxy-Authorization:" assign_to="may_call"/>"#
    ));
    let (registered, taken) = (answer("200 OK", NO_BODY), taken(manner));
    format!(
        r#"<recv request="REGISTER" optional="true" next="registers"/>
<recv request="INVITE"/>
{from_caller}<recv request="ACK"/>
{invited}<nop test="may_call" next="calls"/>
{from_caller}<recv request="ACK"/>
{END}<label id="registers"/>
{from_registrant}<recv request="REGISTER"><action>
<verifyauth assign_to="may_register" username="4711" password="{password}"/></action></recv>
<nop test="may_register" next="registered"/>
{from_registrant}{END}<label id="registered"/>
{registered}{END}<label id="calls"/>
{taken}"#
    )
}

/// Waits for a call, and then runs the actions in `finds`.
fn invited(finds: &str) -> String {
    format!(
        r#"<recv request="INVITE" rrs="true"><action>
<ereg regexp="tag=[^ ;]*" search_in="hdr" header="From:" check_it="true" assign_to="caller"/>{finds}
</action></recv>
"#
    )
}

fn answer(status: &str, rest: &str) -> String {
    format!(
        "<send><![CDATA[\n\nSIP/2.0 {status}\n[last_Via:]\n[last_From:]\n[last_To:];tag=[call_number]\n[last_Call-ID:]\n\
         [last_CSeq:]\nContact: <sip:[local_ip]:[local_port]>\n{rest}\n]]></send>\n"
    )
}

fn taken(manner: &CalleeBehaviour) -> String {
    let sdp = "Content-Type: application/sdp\nContent-Length: [len]\n\nv=0\no=- 1 1 IN IP4 [local_ip]\ns=-\n\
               c=IN IP4 [media_ip]\nt=0 0\nm=audio [media_port] RTP/AVP 8 101\na=rtpmap:8 PCMA/8000\n\
               a=rtpmap:101 telephone-event/8000\n";
    let without_keys =
        sdp.replace(" 101\n", "\n").replace("a=rtpmap:101 telephone-event/8000\n", "");
    let ended = format!("<recv request=\"BYE\"/>\n{}", answer("200 OK", NO_BODY));
    let answered = format!(
        "{}<recv request=\"ACK\"/>\n<pause milliseconds=\"300\"/>\n",
        answer("200 OK", sdp)
    );
    let then = match manner {
        CalleeBehaviour::Says(status) | CalleeBehaviour::Refuses(status) => {
            format!("{}<recv request=\"ACK\"/>\n", answer(status, NO_BODY))
        }
        CalleeBehaviour::Rings => {
            // The request that ends the call is not the one that began it (RFC 3261 section 9.2).
            let cancelled = answer("487 Request Terminated", NO_BODY);
            format!(
                "<recv request=\"CANCEL\"/>\n{}{}<recv request=\"ACK\"/>\n",
                answer("200 OK", NO_BODY),
                cancelled.replace("[last_CSeq:]", "CSeq: 1 INVITE"),
            )
        }
        CalleeBehaviour::HangsUp => format!(
            "{answered}<send retrans=\"500\"><![CDATA[\n\nBYE [next_url] SIP/2.0\nVia: SIP/2.0/UDP [local_ip]:[local_port];\
             branch=[branch]\nFrom: <sip:callee@[local_ip]>;tag=[call_number]\n\
             To: <sip:caller@127.0.0.1>;[$caller]\n[last_Call-ID:]\nCSeq: 1 BYE\n\
             Max-Forwards: 70\nContent-Length: 0\n\n]]></send>\n<recv response=\"200\"/>\n"
        ),
        CalleeBehaviour::Deaf => {
            format!("{}<recv request=\"ACK\"/>\n{ended}", answer("200 OK", &without_keys))
        }
        CalleeBehaviour::Presses(keys) => {
            let pressed = keys.chars().map(|key| {
                let name = if key == '#' { "pound".to_owned() } else { key.to_string() };
                format!(
                    "<nop><action><exec play_pcap_audio=\"{KEYS}_{name}.pcap\"/></action></nop>\n\
                     <pause milliseconds=\"1000\"/>\n"
                )
            });
            format!("{answered}{}{ended}", pressed.collect::<String>())
        }
    };
    match manner {
        CalleeBehaviour::Refuses(_) => then,
        _ => format!("{}{then}", answer("180 Ringing", NO_BODY)),
    }
}

/// Length of the header before the samples.
const WAV_HEADER_BYTES: usize = 44;

/// A softphone that answers every call, and presses the keys that the test names.
pub struct Baresip {
    process: Process,
    /// Its address.
    pub address: SocketAddr,
    control: SocketAddr,
    dir: TempDir,
}

impl Baresip {
    /// Starts a softphone in the test's own namespace. It needs a default route, which must not
    /// lead out of the namespace.
    pub fn start(number: &str) -> Self {
        Self::saying(number, &silence(30))
    }

    /// The same, but it plays a WAV file to the caller.
    pub fn saying(number: &str, voice: &[u8]) -> Self {
        sh("ip route replace default dev lo");
        let dir = tempfile::Builder::new().prefix("baresip-").tempdir().expect("a directory");
        // It uses the next port for TLS.
        let [address, _, control] = [free_port(), free_port(), free_port()];
        let config = format!(
            "sip_listen {address}\naudio_source aufile,{path}/voice.wav\nmodule sndfile.so\nsnd_path {path}\n\
             audio_alert aufile,{path}/alert.wav\nmodule_path /usr/lib/baresip/modules\nmodule g711.so\nmodule aufile.so\n\
             module_tmp account.so\nmodule_app menu.so\nmodule cons.so\ncons_listen {control}\n",
            path = dir.path().display(),
        );
        fs::write(dir.path().join("voice.wav"), voice).expect("written");
        fs::write(dir.path().join("config"), config).expect("written");
        let account = format!("<sip:{number}@{address}>;regint=0;answermode=auto\n");
        fs::write(dir.path().join("accounts"), account).expect("written");
        let mut command = Command::new("baresip");
        let process = Process::spawn("baresip", command.arg("-f").arg(dir.path()));
        process.wait_for_datagrams(control);
        Self { process, address, control, dir }
    }

    /// Returns the loudest sample that it has heard in all calls, of at most 32,767.
    pub fn loudest(&self) -> u16 {
        let files = fs::read_dir(self.dir.path()).expect("its directory");
        let files = files.map(|file| file.expect("an entry").path());
        let heard = files.filter(|file| file.to_string_lossy().ends_with("-dec.wav"));
        let heard: Vec<_> = heard.map(|file| fs::read(file).expect("a recording")).collect();
        let samples =
            heard.iter().flat_map(|one| one.as_chunks().0.iter().skip(WAV_HEADER_BYTES / 2));
        let loudness = samples.map(|sample| i16::from_le_bytes(*sample).unsigned_abs());
        loudness.max().unwrap_or_default()
    }

    /// Waits until it has answered this many calls in all.
    pub fn answers(&self, calls: usize) {
        self.says("incoming rtp for 'audio' established", calls);
    }

    /// Waits until this many calls have ended in all.
    pub fn ends(&self, calls: usize) {
        self.says("session closed", calls);
    }

    fn says(&self, what: &str, times: usize) {
        self.process.wait_for_lines(what, |lines| {
            lines.iter().filter(|line| line.contains(what)).count() == times
        });
    }

    /// Waits until the caller has pressed exactly these keys.
    pub fn hears(&self, keys: &str) {
        self.process.wait_for_lines("which keys it has heard", |lines| {
            // baresip reports each key twice: when it is pressed, and when it is released.
            let pressed = lines.iter().filter_map(|line| {
                line.split_once("received event: '")?.1.strip_suffix("' (end=0)")
            });
            pressed.collect::<String>() == keys
        });
    }

    /// Waits for call number `call`, counted from one, and presses keys in it.
    pub fn press(&self, call: usize, keys: &str) {
        self.answers(call);
        // Each key must be released, too.
        let keys: String = keys.chars().flat_map(|key| [key, '\x04']).collect();
        let socket = UdpSocket::bind("127.0.0.1:0").expect("a port");
        socket.send_to(keys.as_bytes(), self.control).expect("sent");
    }
}

/// Returns silence of this length as a WAV file.
pub fn silence(seconds: usize) -> Vec<u8> {
    wav(&vec![0; seconds * 16_000])
}

/// Returns a hum of this length, as loud as a voice, as a WAV file.
pub fn hum(seconds: usize) -> Vec<u8> {
    let wave = [[3_000i16; 20], [-3_000; 20]].concat().into_iter().flat_map(i16::to_le_bytes);
    wav(&wave.collect::<Vec<_>>().repeat(seconds * 200))
}

/// Returns a WAV file with 8,000 samples per second of 16 bits each.
fn wav(samples: &[u8]) -> Vec<u8> {
    let length = u32::try_from(samples.len()).expect("short").to_le_bytes();
    let format = [1, 0, 1, 0, 0x40, 0x1f, 0, 0, 0x80, 0x3e, 0, 0, 2, 0, 16, 0];
    // Nobody here reads the length of the whole file.
    let parts = [&b"RIFF"[..], &length, b"WAVEfmt ", &[16, 0, 0, 0], &format, b"data", &length];
    [&parts.concat()[..], samples].concat()
}
