import { createServer as createHttpServer } from "node:http";
import { createServer, type Server } from "node:net";

/** The first byte of a TLS connection (RFC 8446, section 5.1). */
const TLS_HANDSHAKE = 22;

/** Accepts the connections of an HTTPS server, and redirects plain HTTP on the same port. Nobody then has to type `https://`. */
export function withHttpRedirect(secure: Server): Server {
  const plain = createHttpServer(({ headers: { host = "" } }, response) =>
    response.writeHead(307, { Location: `https://${host}/`, Connection: "close" }).end(),
  );
  return createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    socket.once("data", (first: Buffer) => {
      socket.pause().unshift(first);
      if (first[0] === TLS_HANDSHAKE) return void secure.emit("connection", socket);
      plain.emit("connection", socket);
      socket.resume();
    });
  });
}
