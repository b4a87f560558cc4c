/** The card where files are chosen. */
export const CHOOSING = `
/* The site's own content, if it has any, stands beside the cards where there is room. */
.share-start {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  justify-content: center;
  gap: 24px 56px;
}

::slotted(*) {
  flex: 1 1 380px;
}

.staging-column {
  position: relative;
  display: grid;
  flex: 1 1 400px;
  gap: 12px;
  min-inline-size: 0;
  max-inline-size: 600px;
}

.staging {
  padding: 12px;
  border-radius: calc(var(--_radius) * 1.4);
  box-shadow: var(--_shadow);
}

.empty {
  display: grid;
  align-content: center;
  justify-items: center;
  gap: 18px;
  min-block-size: clamp(272px, 40 * var(--_percent), 400px);
  padding: 32px 20px;
  border: 2px dashed var(--_drop-line);
  border-radius: var(--_radius);
  background: var(--_drop-back);
  text-align: center;
}

.staging .empty h2 {
  font-size: 1.35em;
  letter-spacing: -0.02em;
}

.empty .buttons {
  justify-content: center;
}

.for-touch {
  display: none;
}

@media (hover: none) and (pointer: coarse) {
  .for-touch {
    display: inline;
  }

  .for-mouse {
    display: none;
  }
}

.staging .reading {
  padding: 10px;
  text-align: center;
}

.full {
  display: grid;
  gap: 14px;
  padding: 10px;
}

.staged {
  max-block-size: 304px;
  overflow-y: auto;
  scrollbar-width: thin;
  border-block-end: 1px solid var(--_line);
}

.staged li {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto auto;
  align-items: center;
  gap: 11px;
  min-block-size: 48px;
}

.staged li + li {
  border-block-start: 1px solid var(--_line);
}

.staged li > .icon {
  color: var(--_muted);
}

.staged .more {
  grid-template-columns: none;
  color: var(--_muted);
}

.staging .total {
  color: var(--_muted);
  font-size: 0.92em;
  font-variant-numeric: tabular-nums;
}

.notes {
  display: grid;
  gap: 10px;
}

.notes:empty {
  display: none;
}

.left-out {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  gap: 12px;
  padding: 11px 14px;
  border: 1px solid var(--_warn-line);
  border-radius: calc(var(--_radius) * 0.75);
  background: var(--_warn-back);
  font-size: 0.92em;
}

.left-out > .icon {
  margin-block-start: 2px;
}

.left-out strong {
  font-weight: 600;
}

.left-out ul {
  max-block-size: 8.25em;
  margin-block-start: 4px;
  overflow-y: auto;
  overflow-wrap: anywhere;
  scrollbar-width: thin;
}

.full .buttons .button {
  flex: 1 1 auto;
  padding-inline-start: 11px;
  padding-inline-end: 11px;
}

.full > .primary {
  min-block-size: 52px;
  font-size: 1.05em;
}
`;
