// A push service: web-push-testing, which decrypts what it takes, on loopback alone.
const { PushApiModel } = require('web-push-testing/src/PushApiModel');
const WebPushTestingServer = require('web-push-testing/src/server');

const port = Number(process.argv[2]);
const model = new PushApiModel();
const service = new WebPushTestingServer(model, port);
model.notifyUrl = `http://127.0.0.1:${port}/notify/`;
const listen = service._app.listen.bind(service._app);
service._app.listen = (wanted, ready) => listen(wanted, '127.0.0.1', ready);
service.startServer();
