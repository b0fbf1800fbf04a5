/** Marks a node that may be running, although trib does not reach it. */
import { ConnectionLost } from '../../client/command.ts';

/** Its hint advises a proxy or a forwarded port. */
export class NeedsRoute extends ConnectionLost {}
