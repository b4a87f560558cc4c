/** The package's built files. The path is the same from src/files/ and from dist/node-chunks/. */
export const DIST = new URL("../../dist/", import.meta.url);
