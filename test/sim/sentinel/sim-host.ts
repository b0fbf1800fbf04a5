/** What simulated servers and Sentinels have in common: they run, are stopped, crash, and answer commands. */

import type { Reply } from '../../../src/client/command.ts';
import { MachineHost } from '../machines.ts';

/** What a server keeps about a connection. */
export interface Session {
  /** Sends a message to a client that subscribed; undefined for others. */
  publish: ((text: string) => void) | undefined;
}

export abstract class SimHost extends MachineHost {
  readonly ip: string;
  readonly port: number;

  constructor(ip: string, port: number) {
    super();
    this.ip = ip;
    this.port = port;
  }

  abstract execute(session: Session, args: readonly string[]): Reply;
}
