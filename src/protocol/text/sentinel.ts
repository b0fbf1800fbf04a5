/**
 * Parses the replies of SENTINEL MASTERS, SENTINELS and REPLICAS: a list of field names and values for each instance.
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel.
 */
import type { Address } from './addresses.ts';
import { fieldsOf } from './fields.ts';

/** Values by field name. */
export type InstanceFields = ReadonlyMap<string, string>;

/** Returns an empty list for an error reply. */
export function parseInstances(reply: unknown): InstanceFields[] {
  return Array.isArray(reply) ? reply.map((words) => fieldsOf(words)) : [];
}

export function instanceAddress(fields: InstanceFields): Address {
  return { host: fields.get('ip') ?? '', port: Number(fields.get('port') ?? 0) };
}

/** Returns a whole number, or 0 if the field is missing. */
export function instanceNumber(fields: InstanceFields, name: string): number {
  return Number(fields.get(name) ?? 0) || 0;
}

/** "s_down,slave,disconnected" */
export function instanceFlags(fields: InstanceFields): readonly string[] {
  return (fields.get('flags') ?? '').split(',');
}
