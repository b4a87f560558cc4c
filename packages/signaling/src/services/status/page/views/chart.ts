import { Component, createRef, h } from "preact";
import uPlot from "uplot";
import { clockTime } from "../format.ts";
import type { View } from "./parts.ts";

interface ChartProps {
  readonly name: string;
  /** Ms since 1970, ascending. */
  readonly times: readonly number[];
  /** Null is a gap. */
  readonly values: readonly (number | null)[];
  readonly now: number;
  readonly format: (value: number) => string;
  /** The name of a CSS variable that holds six hex digits. */
  readonly colour: string;
  /** The top of the scale. Without it the values are counts, and the scale follows them. */
  readonly max?: number;
}

const HEIGHT = 180;
const MIN_SPAN_MS = 5 * 60_000;
const FONT = "12px system-ui, sans-serif";
const COUNT_TICKS = Array.from({ length: 10 }, (_, power) =>
  [1, 2, 5].map((tick) => tick * 10 ** power),
).flat();
const TIME_TICKS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);
const DARK = matchMedia("(prefers-color-scheme: dark)");

/** One series over time, with a readout of the step under the pointer. */
export class Chart extends Component<ChartProps, { readonly pointedAt?: number | undefined }> {
  readonly #box = createRef<HTMLDivElement>();
  readonly #resizes = new ResizeObserver(() => this.#plot?.setSize(this.#size()));
  readonly #repaint = () => this.#plot?.redraw();
  #plot: uPlot | undefined;

  override componentDidMount(): void {
    const box = this.#box.current as HTMLDivElement;
    this.#plot = new uPlot(this.#options(), this.#data(), box);
    this.#resizes.observe(box);
    DARK.addEventListener("change", this.#repaint);
  }

  override componentDidUpdate(before: ChartProps): void {
    if (before.values !== this.props.values) this.#plot?.setData(this.#data());
  }

  override componentWillUnmount(): void {
    DARK.removeEventListener("change", this.#repaint);
    this.#resizes.disconnect();
    this.#plot?.destroy();
  }

  override render(): View {
    const { name, values, times, format } = this.props;
    const at = this.state.pointedAt ?? -1;
    const [time, value] = [times[at], values[at]];
    const known = values.filter((one) => one !== null);
    const peak = known.length > 0 ? `Peak ${format(Math.max(...known))}` : "No data";
    const readout =
      time === undefined ? peak : `${clockTime(time)}: ${value == null ? "no data" : format(value)}`;
    return h(
      "div",
      null,
      h("p", { class: "readout" }, readout),
      h("div", { ref: this.#box, class: "plot", role: "img", "aria-label": `${name} over time. ${peak}.` }),
    );
  }

  #data(): uPlot.AlignedData {
    return [[...this.props.times], [...this.props.values]];
  }

  #size(): { width: number; height: number } {
    return { width: this.#box.current?.clientWidth ?? 0, height: HEIGHT };
  }

  #options(): uPlot.Options {
    const { format, colour, max } = this.props;
    const css =
      (name: string, alpha = "") =>
      () =>
        getComputedStyle(document.documentElement).getPropertyValue(name).trim() + alpha;
    const axis = { stroke: css("--muted"), font: FONT, ticks: { show: false } };
    const span = (): uPlot.Range.MinMax => {
      const { times, now } = this.props;
      const last = times[times.length - 1] ?? now;
      return [Math.min(times[0] ?? last, last - MIN_SPAN_MS), last];
    };
    return {
      ...this.#size(),
      ms: 1,
      padding: [10, 18, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false } },
      scales: {
        x: { range: span },
        y: { range: (_, __, top) => [0, max ?? Math.max(4, Math.ceil(1.1 * top))] },
      },
      axes: [
        {
          ...axis,
          size: 30,
          gap: 8,
          space: 70,
          incrs: TIME_TICKS,
          grid: { show: false },
          values: (_, ticks) => ticks.map(clockTime),
        },
        {
          ...axis,
          size: 52,
          incrs: max === undefined ? COUNT_TICKS : [max / 4],
          grid: { stroke: css("--line"), width: 1 },
          values: (_, ticks) => ticks.map((tick) => format(tick)),
        },
      ],
      series: [
        {},
        {
          stroke: css(colour),
          fill: css(colour, "22"),
          width: 2,
          points: { show: true, size: 6, fill: css(colour), filter: () => lonePoints(this.props.values) },
        },
      ],
      hooks: { setCursor: [({ cursor }) => this.setState({ pointedAt: cursor.idx ?? undefined })] },
    };
  }
}

/** The indexes of values between two gaps, which no line shows. */
function lonePoints(values: ChartProps["values"]): number[] {
  return values.flatMap((value, at) =>
    value !== null && (values[at - 1] ?? values[at + 1]) == null ? [at] : [],
  );
}
