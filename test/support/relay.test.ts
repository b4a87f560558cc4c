import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { test } from "node:test";
import { Relay } from "./relay.ts";

test("a relay that is cut ends its connections and refuses new ones; restored, it listens on the same port", async () => {
  const echo = createServer((socket) => socket.pipe(socket));
  echo.listen(0, "127.0.0.1");
  await once(echo, "listening");
  const address = echo.address();
  const relay = await Relay.open(typeof address === "object" && address ? address.port : 0);
  const { port } = relay;
  const ask = async () => {
    const socket = connect(port, "127.0.0.1");
    socket.write("hello");
    const [answer] = await once(socket, "data");
    return { socket, answer: String(answer) };
  };
  try {
    const { socket, answer } = await ask();
    assert.equal(answer, "hello");
    const closed = once(socket, "close");
    await relay.cut();
    await closed;
    const [refusal] = await once(connect(port, "127.0.0.1"), "error");
    assert.equal(refusal.code, "ECONNREFUSED");
    await relay.mend();
    assert.equal(relay.port, port);
    const again = await ask();
    assert.equal(again.answer, "hello");
    again.socket.destroy();
  } finally {
    await relay.cut();
    echo.close();
  }
});
