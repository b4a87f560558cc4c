/* One table of names, for each way into a share and out of it. A path that ends in a slash is an empty folder. */

export interface OddName {
  /** On the sender's disk. A file's content is this path. */
  readonly onDisk: string;
  readonly inShare: string;
  /** In a ZIP archive. */
  readonly portable: string;
}

function row(onDisk: string, portable = onDisk, inShare = onDisk): OddName {
  return { onDisk: `docs/${onDisk}`, inShare: `docs/${inShare}`, portable: `docs/${portable}` };
}

/** Of two that collide, the first here is also the first by name. */
export const ODD_NAMES: readonly OddName[] = [
  row("plain.txt"),
  row("写真 100%25 #1.jpg"),
  row(".hidden"),
  // Chromium's directory handles skip these.
  row("Minutes 10:30.txt", "Minutes 10_30.txt"),
  row("What now?.pdf", "What now_.pdf"),
  row("Homepage.url"),
  row("~draft.txt"),
  row("desktop.ini"),
  row(" space first"),
  row("👩\u200d💻.txt"),
  // On Windows these lead out of the folder, to a device, or to another file.
  row("..\\..\\up.txt", ".._.._up.txt"),
  row("C:\\x", "C__x"),
  row("C:x", "C_x"),
  row(".. /up.txt", "___/up.txt"),
  row("CON", "_CON"),
  row("nul .txt", "_nul .txt"),
  row("aux/inside.txt", "_aux/inside.txt"),
  row("dot.", "dot_"),
  row("space ", "space_"),
  row("LONGNA~1.TXT", "LONGNA_1.TXT"),
  // These collide after renaming, by case, or by Unicode normalization.
  row("a_b"),
  row("a:b", "a_b (2)"),
  row("a?b", "a_b (3)"),
  row("README.md"),
  row("readme.md", "readme (2).md"),
  row("e\u0301.txt"),
  row("\u00e9.txt", "\u00e9 (2).txt"),
  row("Photos/1.jpg"),
  row("photos/1.jpg", "photos (2)/1.jpg"),
  row("Notes"),
  row("notes/1.txt", "notes (2)/1.txt"),
  // No share has control characters.
  row("Icon\r", "Icon_", "Icon_"),
  row("empty/"),
  row("deep/empty?/", "deep/empty_/"),
];

export const ODD_FILES: readonly OddName[] = ODD_NAMES.filter(({ onDisk }) => !onDisk.endsWith("/"));

/** As a share lists them. */
export const ODD_FOLDERS: readonly string[] = ODD_NAMES.flatMap(({ inShare }) =>
  inShare.endsWith("/") ? inShare.slice(0, -1) : [],
);
