#!/usr/bin/env node
// Broadcast for Maelstrom's workload: a server sends each neighbour what that one has not acknowledged, in batches.
// BATCH_MS trades messages for latency. A restarted server has lost its messages, so this tolerates no crash.
const BATCH_MS = Number(process.env.BATCH_MS ?? 100);
const RETRY_MS = 1000;

let name;
const messages = new Set();
const owed = new Map(); // neighbour -> (message -> the time at which it is due again)

function send(dest, body) {
  console.log(JSON.stringify({ src: name, dest, body }));
}

function learn(message, from) {
  owed.get(from)?.delete(message);
  if (messages.has(message)) return;
  messages.add(message);
  for (const [neighbour, due] of owed) {
    if (neighbour !== from) due.set(message, 0);
  }
}

// Each returns the fields of its reply, or nothing if it has none.
const handlers = {
  init(body) {
    name = body.node_id;
    return {};
  },
  topology(body) {
    for (const neighbour of body.topology[name] ?? []) owed.set(neighbour, new Map());
    return {};
  },
  broadcast(body) {
    learn(body.message);
    return {};
  },
  read() {
    return { messages: [...messages] };
  },
  gossip(body, from) {
    for (const message of body.messages) learn(message, from);
    return { messages: body.messages };
  },
  gossip_ok(body, from) {
    for (const message of body.messages) owed.get(from).delete(message);
  },
};

require("readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { src, body } = JSON.parse(line);
    const reply = handlers[body.type](body, src);
    if (reply) send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...reply });
  });

setInterval(() => {
  const now = performance.now();
  for (const [neighbour, due] of owed) {
    const batch = [...due.keys()].filter((message) => due.get(message) <= now);
    for (const message of batch) due.set(message, now + RETRY_MS);
    if (batch.length) send(neighbour, { type: "gossip", messages: batch });
  }
}, BATCH_MS).unref();
