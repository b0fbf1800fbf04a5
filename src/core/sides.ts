/** Words a remedy about the access to a server, for the cluster and for the source of a sync, whose flags differ. Pure. */

import { isRemedy, type Remedy } from './advice.ts';
import { type Mention, mentionFlag, type Text } from './text.ts';

export interface Side {
  readonly isSource: boolean;
  /** Returns the flag with this name, such as "--tls" or "--from-tls". */
  flag(name: string): Mention;
  /** The variable with the password. */
  readonly password: string;
}

const cluster: Side = {
  isSource: false,
  flag: (name) => mentionFlag(`--${name}`),
  password: 'REDISCLI_AUTH',
};
const source: Side = {
  isSource: true,
  flag: (name) => mentionFlag(`--from-${name}`),
  password: 'TRIB_FROM_AUTH',
};

/** Connections do not know whom they serve, so their remedy has both forms, and the owner of a source chooses. */
export function forEitherSide(remedyFor: (side: Side) => Remedy | Text): Remedy {
  const [own, ofSource] = [cluster, source]
    .map(remedyFor)
    .map((one) => (isRemedy(one) ? one : { text: one }));
  return { ...(own as Remedy), ofSource: ofSource as Remedy };
}
