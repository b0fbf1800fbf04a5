/** Classifies and compares IP addresses, as servers print them. */
import { isLoopback } from './addresses.ts';

/** 0 for a name or other text. */
export function ipFamily(host: string): 0 | 4 | 6 {
  if (/^\d+(?:\.\d+){3}$/.test(host)) return 4;
  return /^[\da-f]*:[\da-f:.]+$/i.test(host) ? 6 : 0;
}

/** True for an IP address that means the same host on every machine. */
export function isRoutable(host: string | undefined): boolean {
  return host !== undefined && ipFamily(host) !== 0 && !isLoopback(host);
}

/** True for the IPv4 ranges that are used behind NAT (RFC 1918 and 6598). */
export function isPrivate(ip: string): boolean {
  return /^(?:10|192\.168|172\.(?:1[6-9]|2\d|3[01])|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\./.test(ip);
}

/** The number of leading bits that two addresses share; -1 for different families. */
export function sharedBits(one: string, other: string): number {
  if (ipFamily(one) !== ipFamily(other)) return -1;
  const [a, b] = [bitsOf(one), bitsOf(other)];
  const first = [...a].findIndex((bit, at) => bit !== b[at]);
  return first < 0 ? a.length : first;
}

function bitsOf(ip: string): string {
  const join = (parts: readonly string[], radix: number, width: number): string =>
    parts.map((part) => Number.parseInt(part, radix).toString(2).padStart(width, '0')).join('');
  if (ipFamily(ip) === 4) return join(ip.split('.'), 10, 8);
  const [head = '', tail = ''] = ip.split('::').map((half) => join(half.split(':').filter(Boolean), 16, 16));
  return head.padEnd(128 - tail.length, '0') + tail;
}
