// Drives mqtt.js for libraries.py. Each line of input is a command, and each line of output an
// event, both in JSON and with the key of their connection. The argument is the limit for
// connecting, in seconds.
const fs = require('node:fs');
const readline = require('node:readline');
const mqtt = require('mqtt');

const SCHEMES = { tcp: 'mqtt', tls: 'mqtts', ws: 'ws', wss: 'wss' };
const clients = new Map();

function connect(plan, emit) {
  const client = mqtt.connect(`${SCHEMES[plan.transport]}://${plan.address}:${plan.port}/mqtt`, {
    protocolVersion: plan.version,
    clientId: plan.name,
    clean: !plan.persistent,
    username: plan.login[0],
    password: plan.login[1],
    ca: fs.readFileSync('root.crt'),
    reconnectPeriod: 0,
    connectTimeout: 1000 * Number(process.argv[2]),
    properties: plan.persistent ? { sessionExpiryInterval: 600 } : undefined,
    will: plan.will ? { topic: plan.will, payload: 'offline', qos: 1, retain: true } : undefined,
  });
  client.on('error', (error) => console.error(error.message));
  client.on('close', () => emit('answer', 'closed'));
  client.on('packetreceive', (packet) => {
    const code = packet.reasonCode ?? packet.returnCode ?? 0;
    if (packet.cmd === 'suback') emit('answer', packet.granted);
    if (packet.cmd === 'connack' && code) emit('answer', `refused ${code}`);
    if (packet.cmd === 'puback' || packet.cmd === 'pubcomp') emit('answer', code);
  });
  client.on('message', (topic, payload, { qos, retain, properties = {} }) => {
    const pairs = Object.entries(properties.userProperties ?? {}).map((pair) => pair.join(':'));
    const extras = [properties.contentType, properties.responseTopic, ...pairs].join(' ').trim();
    emit('message', [topic, payload.toString('hex'), qos, retain, extras]);
  });
  client.on('connect', () => {
    if (plan.filters.length) {
      client.subscribe(plan.filters, { qos: plan.qos }, () => {});
      return;
    }
    const properties = plan.properties
      ? { contentType: 'text/plain', responseTopic: 'reply', userProperties: { unit: 'K' } }
      : undefined;
    const options = { qos: plan.qos, retain: plan.retain, properties };
    client.publish(plan.topic, Buffer.from(plan.payload, 'hex'), options, () => {
      if (plan.qos === 0) emit('answer', 0);
    });
  });
  return client;
}

readline.createInterface({ input: process.stdin }).on('line', (line) => {
  const [key, command, plan] = JSON.parse(line);
  const emit = (...event) => console.log(JSON.stringify([key, ...event]));
  if (command === 'connect') clients.set(key, connect(plan, emit));
  if (command === 'disconnect') clients.get(key).end();
  if (command === 'drop') clients.get(key).stream.destroy();
});
