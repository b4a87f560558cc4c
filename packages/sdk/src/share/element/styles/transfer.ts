/** An open share at either end: its state, its link and who is connected. */
export const TRANSFER = `
.share-offer {
  display: grid;
  gap: 20px;
  max-inline-size: 640px;
  margin-inline-start: auto;
  margin-inline-end: auto;
}

.share-open {
  display: grid;
  grid-template: "link" auto "state" auto "side" auto "main" auto / minmax(0, 1fr);
  align-items: start;
  gap: 20px;
}

.share-open.receiving {
  grid-template: "state" auto "main" auto "side" auto / minmax(0, 1fr);
}

.share-open.over {
  grid-template: "state" auto "main" auto / minmax(0, 1fr);
}

@container (min-width: 832px) {
  .share-open {
    grid-template: "link state" auto "side main" auto / minmax(0, 368px) minmax(0, 1fr);
  }

  .share-open.receiving {
    grid-template: "state state" auto "main side" auto / minmax(0, 1fr) minmax(0, 336px);
  }
}

.share-open > .state {
  grid-area: state;
  align-self: stretch;
  align-content: center;
}

.side {
  grid-area: side;
}

.main-column {
  grid-area: main;
}

/* A receiver that has found nobody has nothing else to show. */
.root .share-open.alone {
  grid-template: "state" auto / minmax(0, 544px);
  justify-content: center;
  padding-block-start: clamp(0px, 5vh, 48px);
}

.share-open:not(.alone) .streams {
  display: none;
}

.side,
.main-column {
  display: grid;
  gap: 20px;
  min-inline-size: 0;
}

.state {
  display: grid;
  gap: 10px;
  padding: clamp(20px, 3 * var(--_percent), 32px);
  border: 1px solid var(--_line);
  border-radius: calc(var(--_radius) * 1.4);
  background: var(--_surface);
  color: var(--_ink);
  box-shadow: var(--_shadow);
}

.state[data-tone="done"] {
  border-color: var(--_calm-line);
  background: var(--_calm-back);
}

.state[data-tone="bad"] {
  border-color: var(--_bad-line);
  background: var(--_bad-back);
}

.state h2 {
  font-size: clamp(1.4em, 1em + 1.6 * var(--_percent), 1.9em);
  overflow-wrap: anywhere;
}

.state .detail,
.state .offer,
.keep-open {
  color: var(--_muted);
  font-variant-numeric: tabular-nums;
  overflow-wrap: anywhere;
}

.state .detail:empty {
  display: none;
}

.state .offer {
  color: var(--_ink);
  font-weight: 550;
}

.state[data-tone="wait"] progress::-webkit-progress-value {
  background: var(--_muted);
}

.state[data-tone="wait"] progress::-moz-progress-bar {
  background: var(--_muted);
}

.state progress {
  block-size: 10px;
  margin-block-start: 5px;
  margin-block-end: 5px;
}

.state .buttons {
  margin-block-start: 10px;
}

.state > .button {
  justify-self: start;
}

.save .hint {
  margin-block-start: 10px;
}

.ends .button {
  font-weight: 400;
}

.ends .button:not(:hover) {
  color: inherit;
}

.link-box {
  display: grid;
  grid-area: link;
  align-self: stretch;
  align-content: center;
  gap: 12px;
}

.link-box .field {
  font:
    0.92em ui-monospace,
    "SF Mono",
    Menlo,
    Consolas,
    "DejaVu Sans Mono",
    monospace;
}

.link-box .buttons .button {
  flex: 1 1 auto;
}

.link-box > .hint {
  display: flex;
  gap: 7px;
}

.handover figure {
  display: grid;
  justify-items: center;
  gap: 8px;
  padding-block-start: 16px;
  border-block-start: 1px solid var(--_line);
}

.qr {
  inline-size: min(100%, 240px);
  block-size: auto;
  border: 1px solid var(--_line);
  border-radius: calc(var(--_radius) * 0.75);
  background: #ffffff;
}

.alone .side,
.alone .main-column {
  display: none;
}

.alone .state > .button {
  justify-self: center;
}

.alone .state {
  justify-items: center;
  padding-block-start: clamp(32px, 6 * var(--_percent), 52px);
  padding-block-end: clamp(32px, 6 * var(--_percent), 52px);
  text-align: center;
}

.people {
  display: grid;
  gap: 14px;
}

.people:empty {
  display: none;
}

.people + .hint:not(:first-child) {
  margin-block-start: 10px;
}

.people:empty + .hint {
  margin-block-start: 0;
}

.people li {
  display: flex;
  flex-wrap: wrap;
  align-items: baseline;
  gap: 5px 10px;
}

/* What follows is at the end of the line, or beneath where there is no room. */
.people .person {
  margin-inline-end: auto;
  font-weight: 550;
  white-space: nowrap;
}

.people progress {
  flex: 1 0 100%;
}
`;
