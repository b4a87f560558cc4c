/** The overlay for a drop, and the illustration of one browser that sends to three. */
export const PICTURES = `
.veil {
  position: absolute;
  top: 0;
  right: 0;
  bottom: 0;
  left: 0;
  display: none;
  pointer-events: none;
}

.dropping .veil {
  display: grid;
}

.veil div {
  display: grid;
  place-content: center;
  justify-items: center;
  gap: 16px;
  border: 3px dashed var(--_accent);
  border-radius: calc(var(--_radius) * 1.4);
  background: var(--_calm-back);
  color: var(--_accent);
  font-size: 1.6em;
  letter-spacing: -0.02em;
}

.veil div > .icon {
  inline-size: 56px;
  block-size: 56px;
}

.streams {
  display: block;
  inline-size: min(100%, 272px);
  block-size: auto;
}

.streams path {
  fill: none;
  stroke: var(--_accent);
  stroke-width: 5;
  stroke-linecap: round;
}

.streams .drops {
  stroke: var(--_surface);
  stroke-width: 3;
  stroke-dasharray: 0.1 22;
  animation: run 1.8s linear infinite;
}

@keyframes run {
  to {
    stroke-dashoffset: -22.1;
  }
}

.streams circle {
  fill: var(--_surface);
  stroke: var(--_ink);
  stroke-width: 2.5;
}

.streams .from {
  fill: var(--_accent);
  stroke: none;
}

.streams .arrow {
  stroke: var(--_on-accent);
  stroke-width: 3;
  stroke-linejoin: round;
}

/* Nobody is there yet: the streams are only where they would be. */
.streams.faint path:not(.arrow) {
  stroke: var(--_line);
}

.streams.faint .drops {
  stroke: var(--_accent);
}
`;
