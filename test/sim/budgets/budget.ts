/** Compares a table of costs with the one that a file records. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

const allowedGrowth = 1.1;

/** A figure that fills its column has only one space before it. */
const cellsOf = (line = ''): string[] => line.trim().split(/ {2,}|(?<=\d) (?=\d)/);

/** Returns the rows in which a figure has grown by more than a tenth, and those that the record lacks. */
export function rowsOverBudget(table: string, recorded: string): string[] {
  const budgets = recorded.split('\n');
  return table.split('\n').filter((line, row) => {
    const budget = cellsOf(budgets[row]);
    return cellsOf(line).some(
      (cell, column) => cell !== budget[column] && !(Number(cell) <= Number(budget[column]) * allowedGrowth),
    );
  });
}

/** With vitest's `--update`, it writes the table to the file instead. */
export async function expectWithinBudget(table: string, name: string): Promise<void> {
  if (expect.getState().snapshotState?.snapshotUpdateState === 'all')
    return expect(table).toMatchFileSnapshot(name);
  const recorded = readFileSync(join(import.meta.dirname, name), 'utf8');
  expect(rowsOverBudget(table, recorded), `These rows cost over a tenth more than in ${name}`).toEqual([]);
}
