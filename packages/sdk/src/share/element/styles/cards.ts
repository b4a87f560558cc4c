/** Cards, icons and error boxes. */
export const CARDS = `
/* Seen by ear only. */
.unseen {
  position: absolute;
  inline-size: 1px;
  block-size: 1px;
  overflow: hidden;
  clip-path: inset(50%);
  white-space: nowrap;
}

.card-box {
  min-inline-size: 0;
  padding: 20px 22px 22px;
  border: 1px solid var(--_line);
  border-radius: var(--_radius);
  background: var(--_surface);
  color: var(--_ink);
}

.card-box h3,
.link-box label {
  font-size: 1.05em;
  font-weight: 700;
  line-height: 1.4;
  letter-spacing: -0.01em;
}

.card-box > header {
  display: flex;
  flex-wrap: wrap;
  align-items: baseline;
  justify-content: space-between;
  gap: 2px 16px;
  margin-block-end: 12px;
}

.hint,
.size {
  color: var(--_muted);
  font-size: 0.88em;
}

.size {
  font-variant-numeric: tabular-nums;
}

.icon {
  flex: none;
  inline-size: 19px;
  block-size: 19px;
  fill: none;
  stroke: currentColor;
  stroke-width: 1.9;
  stroke-linecap: round;
  stroke-linejoin: round;
}

.badge {
  display: grid;
  place-items: center;
  inline-size: 64px;
  block-size: 64px;
  border-radius: 50%;
  background: var(--_calm-back);
  color: var(--_accent);
}

.end[data-code] .badge {
  background: var(--_bad-back);
  color: var(--_danger);
}

.badge .icon {
  inline-size: 27px;
  block-size: 27px;
}

/* A card in the place of all else: a failure, a question, an end. */
.end {
  display: grid;
  justify-items: center;
  gap: 16px;
  max-inline-size: 544px;
  margin: clamp(16px, 6vh, 64px) auto 0;
  padding: clamp(28px, 5 * var(--_percent), 48px) clamp(20px, 5 * var(--_percent), 48px);
  box-shadow: var(--_shadow);
  text-align: center;
}

.end h2 {
  font-size: 1.55em;
}

.end > p {
  color: var(--_muted);
  text-wrap: pretty;
  overflow-wrap: anywhere;
}

.end .buttons {
  justify-content: center;
}

.end form {
  display: grid;
  gap: 12px;
  inline-size: 100%;
  text-align: start;
}

.opening {
  padding-block-start: 96px;
  padding-block-end: 96px;
  text-align: center;
}

.troubles {
  display: grid;
  gap: 12px;
  margin-block-end: 20px;
}

.staging-column .troubles {
  margin-block-end: 0;
}

.troubles:empty {
  display: none;
}

.trouble {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto;
  align-items: start;
  gap: 12px;
  padding: 11px 11px 11px 16px;
  border: 1px solid var(--_warn-line);
  border-radius: calc(var(--_radius) * 0.75);
  background: var(--_warn-back);
  color: var(--_ink);
  font-size: 0.92em;
  line-height: 1.45;
}

.trouble > .icon {
  margin-block-start: 2px;
}

.trouble div {
  padding-block-start: 1px;
  overflow-wrap: anywhere;
}

.trouble strong {
  font-weight: 600;
}

.trouble .button {
  margin-block-start: -6px;
  margin-block-end: -6px;
}
`;
