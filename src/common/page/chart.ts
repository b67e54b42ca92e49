/** Styles and resizes the charts of both pages. The caller loads uPlot. */
import type uPlot from "uplot";

export interface ChartStyle {
  /** Returns the value of a CSS variable, because a canvas cannot use one. */
  readonly colour: (name: string) => string;
  readonly axis: uPlot.Axis;
}

export function chartStyleOf(element: HTMLElement): ChartStyle {
  const style = getComputedStyle(element);
  const colour = (name: string): string => style.getPropertyValue(name).trim();
  const axis = {
    stroke: colour("--quiet"),
    grid: { stroke: colour("--line"), width: 1 },
    ticks: { show: false },
    font: `11px ${style.fontFamily}`,
  };
  return { colour, axis };
}

/**
 * Keeps a chart as wide as its element, and creates it again when the colour scheme changes.
 * Returns a function that removes it.
 */
export function showChart(
  element: HTMLElement,
  chart: { current: uPlot | undefined },
  create: (previous: uPlot.AlignedData | undefined) => uPlot,
): () => void {
  const draw = (): void => {
    const previous = chart.current?.data;
    chart.current?.destroy();
    chart.current = create(previous);
  };
  draw();
  const sizes = new ResizeObserver(() => {
    chart.current?.setSize({ width: element.clientWidth, height: chart.current.height });
  });
  sizes.observe(element);
  const scheme = matchMedia("(prefers-color-scheme: dark)");
  scheme.addEventListener("change", draw);
  return () => {
    sizes.disconnect();
    scheme.removeEventListener("change", draw);
    chart.current?.destroy();
    chart.current = undefined;
  };
}
