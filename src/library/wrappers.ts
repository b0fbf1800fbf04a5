/** Wraps an operation for the library: with checked options, the names of flags, and seeds as on the command line. */

import { tlsSettings } from '../client/tls.ts';
import type { OperationOptions, SeededOptions } from '../context/options.ts';
import { hideSecrets } from '../core/secrets.ts';
import type { Selection } from '../core/selection.ts';
import { membersOf } from '../engine/with-context.ts';
import type { TribEvent } from '../events/events.ts';
import type { ShownEvent } from '../events/shown-events.ts';
import { type Address, chosenDatabase, type Endpoint, parseEndpoints } from '../protocol/text/addresses.ts';
import { targetDatabase } from '../transfer/live/slash-zero.ts';
import { awaitable, type Operation } from './awaitable.ts';
import { type Findings, ofChange, type Planned } from './findings.ts';
import { type Translation, translated, translations } from './flag-options.ts';
import type { CommonFlags, Servers, Taking } from './flag-types.ts';
import { checkNames, type KnownOption } from './names.ts';
import { withOptionHints } from './option-hints.ts';
import { isRecord, refuseWrong, type Schemas, schemas } from './options.ts';
import { checkedRequest } from './requests.ts';
import { type Result, ResultCollector } from './result.ts';

export type Seeds = Servers;
export type WithSeeds<Options> = Omit<Options, 'seeds'> & {
  /**
   * Nodes of the cluster, tried in order: "host:port", URLs such as "rediss://host:port", or `{ host, port
   * }`.
   */
  readonly seeds: Seeds;
};
export type Source<Options> = (options: Options) => AsyncGenerator<TribEvent, void>;
export type Change = Operation<Result<Planned>>;
export type PublicOperation<Options, Found = Planned> = (
  options: Taking<Options, CommonFlags>,
) => Operation<Result<Found>>;
/** The same operation with further options. Its translation makes that true. */
type WithFlags<Of, Flags> = Of extends (options: infer Options) => infer Running
  ? (options: Taking<Options, Flags>) => Running
  : never;
/** The same for an operation that takes either these options or its `request`. */
type OrFlags<Of, Flags, Both> = Of extends (options: infer Options) => infer Running
  ? (options: Taking<Options, Flags> | Taking<Options, Both>) => Running
  : never;

/** The options take precedence over the password and scheme of a URL. */
export function withSeeds<Options extends SeededOptions>(
  operation: Source<Options>,
): Source<WithSeeds<Options>> {
  return async function* (options) {
    const given = [options.seeds]
      .flat()
      .flatMap((seed): (Address & Partial<Endpoint>)[] =>
        typeof seed === 'string' ? parseEndpoints([seed]) : [{ host: seed.host, port: seed.port }],
      );
    const parsed: SeededOptions = {
      seeds: given.map(({ host, port }) => ({ host, port })),
      credentials: options.credentials ?? given.find((seed) => seed.credentials)?.credentials,
      tls: options.tls ?? (given.some((seed) => seed.tls) ? tlsSettings({ verifyName: true }) : undefined),
    };
    const logins = given.map((seed) => seed.credentials);
    yield* hiding(logins, operation, { ...membersOf(options), ...parsed } as Options);
  };
}

export function inDatabaseOfUrl<
  Options extends { readonly seeds: unknown; readonly database?: number | undefined },
>(operation: Source<Options>): Source<Options> {
  return async function* (options) {
    const database = chosenDatabase(urlsIn(options.seeds), options.database);
    yield* operation({ ...membersOf(options), database });
  };
}

/** Copies into the database that a URL of the target names, as the commands do. */
export function toDatabaseOfUrl<Options extends Selection & { readonly seeds: unknown }>(
  operation: Source<Options>,
): Source<Options> {
  return async function* (options) {
    const urls = urlsIn(options.seeds);
    const toDb = targetDatabase(chosenDatabase(urls, options.toDb), options) ?? options.toDb;
    yield* operation({ ...membersOf(options), toDb, namesZero: chosenDatabase(urls, undefined) === 0 });
  };
}

export function urlsIn(seeds: unknown): string[] {
  return [seeds].flat().filter((seed) => typeof seed === 'string');
}

/** Only the command line gives these options. The library refuses them, and its declarations leave them out. */
type Hook = 'appliesLater' | 'judge' | 'pendingRestarts' | 'printLines' | 'recoversAll' | 'waitsForSeed';

const translationOf: Partial<Record<keyof Schemas['operations'], Translation>> = {
  ...translations,
  ...{ configDiff: translations.config, configSet: translations.config, deleteKeys: translations.keys },
  ...{
    reshardByCount: translations.reshard,
    reshardByRange: translations.reshard,
    withRequest: translations.reshard,
  },
  releaseSource: translations.sync,
};

/** Declares the options that the translation of an operation adds. */
export function taking<Flags>() {
  return <Of>(operation: Of) => operation as unknown as WithFlags<Of, Flags>;
}

/** Like `taking`, if the `Flags` take the place of the request. `Both` go with either. */
export function takingEither<Flags, Both>() {
  return <Of>(operation: Of) => operation as unknown as OrFlags<Of, Flags, Both>;
}

/**
 * Wraps an operation so that it refuses wrong options, and keeps their passwords out of messages. A call does not
 * compile if the operation has an option without a schema.
 */
export function checked<Options extends OperationOptions, Found = Planned>(
  name: keyof Schemas['operations'],
  operation: Source<Options> & NoInfer<Record<Exclude<keyof Options, KnownOption | Hook>, 'has no schema'>>,
  findings = ofChange as Findings<Found>,
): PublicOperation<Options, Found> {
  async function* run(given: unknown, show: (event: TribEvent) => ShownEvent) {
    const all = schemas();
    if (isRecord(given)) checkNames(given, all.operations[name], all);
    const options = (
      isRecord(given) ? await translated(membersOf(given), translationOf[name]) : given
    ) as Options;
    refuseWrong(options, { ...all.operations[name], ...all.common }, 'options');
    refuseWrong(Reflect.get(options, 'moveOptions') ?? {}, all.move, 'options');
    const { credentials, sourceCredentials, client, secretValue } = options;
    const logins = [credentials, sourceCredentials, client?.credentials, client?.proxy, client?.sourceProxy];
    try {
      for await (const event of hiding([...logins, { password: secretValue }], operation, options))
        yield show(event);
    } catch (error) {
      throw withOptionHints(error);
    }
  }
  return (options) => {
    const collector = new ResultCollector(findings);
    return awaitable(
      (isIterated) => run(options, (event) => collector.saw(event, isIterated)),
      () => collector.result(Boolean((options as OperationOptions).dryRun)),
    );
  };
}

async function* hiding<Options>(
  logins: readonly ({ readonly password?: string | undefined } | undefined)[],
  operation: Source<Options>,
  options: Options,
): AsyncGenerator<TribEvent, void> {
  const forget = hideSecrets(() => logins.map((login) => login?.password?.toString()));
  try {
    yield* operation(options);
  } finally {
    forget();
  }
}

export function withRequest<Options extends { readonly request: (...args: never[]) => unknown }>(
  operation: Source<Options>,
  form: keyof Schemas['requests'],
): Source<Options> {
  return (options) =>
    operation({
      ...options,
      async request(...args: never[]) {
        refuseWrong(options, schemas().operations.withRequest, 'options');
        return checkedRequest(await options.request(...args), form);
      },
    });
}
