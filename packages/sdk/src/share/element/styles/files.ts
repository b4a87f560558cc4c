/** The list of files. */
export const FILES = `
.file-list .file-list {
  padding-inline-start: 20px;
  border-inline-start: 1px solid var(--_line);
  margin-inline-start: 10px;
}

.file-row {
  position: relative;
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto auto;
  align-items: center;
  inline-size: 100%;
  min-block-size: 44px;
}

.file-row > .icon {
  margin-inline-end: 11px;
  color: var(--_muted);
}

.file-row > .size {
  margin-inline-start: 11px;
  white-space: nowrap;
}

/* Below the line rather than in it: nothing moves when it comes and goes. */
.file-row progress {
  position: absolute;
  right: 0;
  bottom: 2px;
  left: 0;
  margin-inline-start: 30px;
  inline-size: auto;
  block-size: 3px;
}

.row-end {
  display: inline-flex;
  margin-inline-start: 8px;
  color: var(--_accent);
}

.row-end:empty {
  display: none;
}

.row-end .button {
  margin-inline-end: -10px;
  padding-inline-start: 10px;
  padding-inline-end: 10px;
  color: var(--_accent);
}

.name {
  display: flex;
  /* Beside its icon, whichever its own direction is. */
  justify-self: start;
  max-inline-size: 100%;
  text-align: start;
}

.name.wraps {
  display: -webkit-box;
  -webkit-box-orient: vertical;
  -webkit-line-clamp: 2;
  line-clamp: 2;
  overflow: hidden;
  overflow-wrap: anywhere;
}

.name-head {
  flex: 0 1 auto;
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: pre;
}

.name-tail {
  flex: none;
  white-space: pre;
}

.fold {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  align-items: center;
  gap: 5px;
  inline-size: 100%;
  padding: 0;
  border: 0;
  border-radius: 8px;
  background: none;
  color: inherit;
  font: inherit;
  text-align: inherit;
  cursor: pointer;
}

.fold:hover {
  background: var(--_sunken);
}

.fold > .icon {
  inline-size: 16px;
  block-size: 16px;
  color: var(--_muted);
  transition: transform 0.15s;
}

.fold[aria-expanded="true"] > .icon {
  transform: rotate(90deg);
}

.fold[aria-expanded="false"] > .icon:dir(rtl) {
  transform: rotate(180deg);
}

.file-list .more .button {
  margin-block-start: 4px;
  margin-block-end: 4px;
  padding-inline-start: 8px;
  padding-inline-end: 8px;
  color: var(--_accent);
}

.search {
  display: grid;
  gap: 6px;
  margin-block-end: 12px;
}

.found {
  color: var(--_muted);
  font-size: 0.88em;
}

.found:empty {
  display: none;
}
`;
