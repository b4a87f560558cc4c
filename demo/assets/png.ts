import { crc32, deflateSync } from "node:zlib";
import type { Size } from "./picture.ts";

const SIGNATURE = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a);
const FILTER_UP = 2;

/** An 8-bit RGB PNG (W3C PNG, third edition) of `width × height × 3` bytes. */
export function encodePng({ width, height }: Size, rgb: Uint8Array): Buffer {
  const header = Buffer.alloc(13);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  header.set([8, 2, 0, 0, 0], 8);
  return Buffer.concat([
    SIGNATURE,
    chunk("IHDR", header),
    chunk("IDAT", deflateSync(filterRows(rgb, width * 3), { level: 4 })),
    chunk("IEND", Buffer.alloc(0)),
  ]);
}

/** Each row becomes its difference to the row above, which deflate likes far better than the row itself. */
function filterRows(rgb: Uint8Array, rowBytes: number): Uint8Array {
  const rows = rgb.length / rowBytes;
  const filtered = new Uint8Array(rows * (rowBytes + 1));
  for (let row = 0; row < rows; row++) {
    const from = row * rowBytes;
    const to = row * (rowBytes + 1);
    filtered[to] = FILTER_UP;
    for (let i = 0; i < rowBytes; i++) {
      const above = row === 0 ? 0 : (rgb[from + i - rowBytes] as number);
      filtered[to + 1 + i] = (rgb[from + i] as number) - above;
    }
  }
  return filtered;
}

function chunk(type: string, data: Uint8Array): Buffer {
  const whole = Buffer.alloc(12 + data.length);
  whole.writeUInt32BE(data.length, 0);
  whole.write(type, 4, "latin1");
  whole.set(data, 8);
  whole.writeUInt32BE(crc32(whole.subarray(4, 8 + data.length)), 8 + data.length);
  return whole;
}
