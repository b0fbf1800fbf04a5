/** Renders tables for pipes: plain columns without empty cells, so that awk can parse them. */

export interface Table {
  readonly head: readonly string[];
  /** Each row has as many cells as `head`, without colours. */
  readonly rows: readonly (readonly string[])[];
}

export function tableLines({ head, rows }: Table): string[] {
  const widths = head.map((name, index) =>
    rows.reduce((most, row) => Math.max(most, row[index]?.length ?? 0), name.length),
  );
  return [head, ...rows].map((row) =>
    row
      .map((cell, index) => (cell || '-').padEnd(widths[index] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
