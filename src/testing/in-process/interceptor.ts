/** Observes the commands that clients send to a node, and tells the node's gates which faults to simulate for them. */
import { type Dispatcher, HELD } from '../../node/commands/dispatch/dispatcher.ts';
import type { Session, SimulatedFaults } from '../../node/commands/dispatch/session.ts';
import type { Command } from '../../node/commands/table/table.ts';
import { ownClientName, type Refusal, type SeenCommand } from '../node.ts';

/** Errors that a server finds only when it runs a command. They do not abort a transaction. */
const runtimeError = /^(?:WRONGTYPE|NOSCRIPT|BUSYKEY|BUSYGROUP|NOGROUP)\b/;

interface Failure {
  /** In upper case; "*" for any command. */
  readonly name: string;
  readonly text: string;
  left: number;
}

export class Interceptor implements SimulatedFaults {
  state: Refusal | undefined;
  /** The library has sent a request that has not arrived yet. A new connection sends AUTH before it has its name. */
  awaitsOwnRequest = false;
  readonly #report: (command: SeenCommand) => void;
  readonly #isNode: (port: number) => boolean;
  #failures: Failure[] = [];
  #holds = 0;
  readonly #held: Session[] = [];

  /** `isNode`: true if another node of the test connects from this port, such as a replica or a Sentinel. */
  constructor(report: (command: SeenCommand) => void, isNode: (port: number) => boolean) {
    this.#report = report;
    this.#isNode = isNode;
  }

  /** Answers the next `times` calls of a command ("*" for any) with an error. */
  failNext(name: string, text: string, times: number): void {
    this.#failures.push({ name: name.toUpperCase(), text, left: times });
  }

  reset(): void {
    this.state = undefined;
    this.#failures = [];
  }

  /** Delays the commands of clients until the returned function is called. */
  holdClients(): () => void {
    this.#holds++;
    return () => {
      if (--this.#holds === 0) for (const session of this.#held.splice(0)) session.retry();
    };
  }

  takeFailure(command: Command, caller: 'exec' | 'script'): string | undefined {
    return this.#take(nameOf(command.fullName), (text) => caller === 'script' || runtimeError.test(text));
  }

  /** Wraps the dispatcher of a node. */
  attach(dispatcher: Dispatcher, lookup: (argv: readonly string[]) => Command | undefined): void {
    const execute = dispatcher.execute.bind(dispatcher);
    dispatcher.execute = (session, argv) => {
      if (argv[2] === ownClientName) this.awaitsOwnRequest = false;
      const isClient = this.#isClient(session, argv);
      session.simulated = isClient ? this : undefined;
      if (!isClient) return execute(session, argv);
      if (this.#holds > 0) {
        this.#held.push(session);
        return HELD;
      }
      const command = lookup(argv);
      const name = nameOf(command?.fullName ?? (argv[0] as string));
      const text = this.#take(name, (error) => session.queue === undefined || !runtimeError.test(error));
      const reply = text === undefined ? execute(session, argv) : dispatcher.fail(session, command, text);
      // A held command is executed again later.
      if (reply === HELD) return reply;
      const isError = typeof reply === 'string' && reply.startsWith('-');
      const args = argv.slice(name.includes(' ') ? 2 : 1).map((arg) => Buffer.from(arg, 'latin1').toString());
      this.#report({ name, args, error: isError ? reply.slice(1, -2) : undefined });
      return reply;
    };
  }

  #isClient(session: Session, argv: readonly string[]): boolean {
    const isOwn =
      session.name === ownClientName ||
      argv[2] === ownClientName ||
      (this.awaitsOwnRequest && argv[0] === 'AUTH');
    return session.kind === 'normal' && !isOwn && !this.#isNode(portOf(session.address));
  }

  /** Uses up one failure of a command. A name without a subcommand stands for all of them. */
  #take(name: string, appliesNow: (text: string) => boolean): string | undefined {
    const failure = this.#failures.find(
      (one) => ['*', name, name.split(' ')[0]].includes(one.name) && appliesNow(one.text),
    );
    if (failure !== undefined && --failure.left === 0)
      this.#failures = this.#failures.filter((one) => one !== failure);
    return failure?.text;
  }
}

function nameOf(fullName: string): string {
  return fullName.replace('|', ' ').toUpperCase();
}

function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}
