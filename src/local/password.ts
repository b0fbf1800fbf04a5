/**
 * Sets the password of a local cluster, and verifies it when the cluster is restarted. The nodes read it from their
 * standard input; only a hash is written to disk.
 */
import { randomBytes, scryptSync, timingSafeEqual } from 'node:crypto';
import { TribError } from '../core/errors.ts';
import type { Credentials } from '../protocol/text/addresses.ts';

export const ALL_RIGHTS = '~* &* +@all';

/** What the state of the cluster stores about the password. */
export interface PasswordNote {
  /** Undefined: the default user. */
  readonly user?: string | undefined;
  /** "salt:hash", made with scrypt, in hexadecimal. Only for clusters that can be restarted. */
  readonly proof?: string | undefined;
}

/** `withProof` adds the hash, to verify the password when the cluster is restarted. */
export function passwordNote({ username, password }: Credentials, withProof: boolean): PasswordNote {
  return {
    ...(isDefault(username) ? {} : { user: username }),
    ...(withProof ? { proof: passwordHash(password, randomBytes(16)) } : {}),
  };
}

/** Throws a TribError ("usage") for an invalid username. */
export function refuseUserName(name: string): void {
  if (name === '' || /[\s\0]/.test(name)) {
    throw new TribError('usage', 'A username has no spaces and is not empty.');
  }
}

/**
 * Returns lines of redis.conf that set the password for the default user; or for another user with all permissions,
 * and disable the default user, which keeps its rights (default-user.ts). Replicas use the same credentials.
 * `isDefined` is true for a user that gets its rules elsewhere.
 */
export function passwordDirectives(
  { username = 'default', password }: Credentials,
  isDefined: (user: string) => boolean = () => false,
): string {
  const name = escaped(username);
  const users = [
    ...(isDefined('default') ? [] : [`user default off ${ALL_RIGHTS}`]),
    ...(isDefined(username) ? [] : [`user ${name} on ${escaped(`>${password}`)} ${ALL_RIGHTS}`]),
  ];
  const lines = isDefault(username) ? [`requirepass ${escaped(password)}`] : [...users, `masteruser ${name}`];
  return `${[...lines, `masterauth ${escaped(password)}`].join('\n')}\n`;
}

/** Returns lines of a Sentinel's configuration with which it logs in to the servers of a master. */
export function sentinelPasswordLines(masterName: string, { username, password }: Credentials): string {
  return [
    ...(isDefault(username) ? [] : [`sentinel auth-user ${masterName} ${escaped(username ?? '')}`]),
    `sentinel auth-pass ${masterName} ${escaped(password)}`,
    '',
  ].join('\n');
}

/**
 * Completes the given credentials with the user of the cluster. Throws a TribError ("auth") if no password was given.
 */
export function credentialsFor(
  dir: string,
  { user }: PasswordNote,
  given: Credentials | undefined,
): Credentials {
  if (given !== undefined) return { username: given.username ?? user, password: given.password };
  throw new TribError('auth', `The cluster in ${dir} has a password, and none was given.`, {
    reason: 'password-missing',
    hint: 'Give it in REDISCLI_AUTH, with --askpass or with --pass.',
  });
}

/** Throws a TribError ("auth") if the cluster was created with other credentials. */
export function requireSamePassword(
  dir: string,
  note: PasswordNote,
  { username, password }: Credentials,
): void {
  const refuse = (what: string): never => {
    throw new TribError('auth', `The cluster in ${dir} was made with another ${what}.`, {
      reason: 'wrong-password',
      hint: `Give the ${what} that it was made with.`,
    });
  };
  if ((isDefault(username) ? undefined : username) !== note.user) refuse('user');
  if (note.proof !== undefined && !matchesHash(note.proof, password)) refuse('password');
}

function isDefault(username: string | undefined): boolean {
  return username === undefined || username === 'default';
}

/** Escapes every byte as \xHH, which avoids quoting problems and keeps the password out of a node's syntax errors. */
export function escaped(text: string): string {
  return `"${Buffer.from(text).toString('hex').replace(/../g, '\\x$&')}"`;
}

function passwordHash(password: string, salt: Buffer): string {
  return `${salt.toString('hex')}:${scryptSync(password, salt, 32).toString('hex')}`;
}

function matchesHash(proof: string, password: string): boolean {
  const salt = Buffer.from(proof.split(':')[0] ?? '', 'hex');
  const found = Buffer.from(passwordHash(password, salt));
  return found.length === proof.length && timingSafeEqual(found, Buffer.from(proof));
}
