// A minimal WebSocket server on `ws`. Arguments: the port, and the mode: `echo` sends each message back,
// `sink` discards it.
import { WebSocketServer } from "ws";

const [port, name] = process.argv.slice(2);
const server = new WebSocketServer({ host: "127.0.0.1", port: Number(port), perMessageDeflate: false });
server.on("connection", (socket) => {
  socket.on("message", (data, isBinary) => {
    if (name === "echo") socket.send(data, { binary: isBinary });
  });
  socket.on("error", () => {});
});
