/** Writes plans as JSON, and reads them with every field checked. */
import { TribError } from '../core/errors.ts';
import { parseFile } from '../core/schema.ts';
import { PLAN_VERSION, type Plan } from './plan.ts';
import { planSchema } from './plan-schema.ts';

const FORMAT = 'trib-plan';

export function serialisePlan(plan: Plan): string {
  return `${JSON.stringify({ format: FORMAT, ...plan }, undefined, 2)}\n`;
}

/** Parses a plan file. Throws a TribError ("usage") that names the invalid field. */
export function parsePlan(text: string): Plan {
  return parseFile(text, { format: FORMAT, version: PLAN_VERSION }, planSchema(), notAPlan);
}

/** True if the first part of a file names the format of plans. */
export function beginsAsPlan(text: string): boolean {
  return /^\s*\{/.test(text) && /"format"\s*:\s*"([^"]*)"/.exec(text)?.[1] === FORMAT;
}

function notAPlan(why: string): TribError {
  return new TribError('usage', `The file is not a trib plan: ${why}.`, {
    hint: 'To write a plan, use --plan FILE.',
  });
}
