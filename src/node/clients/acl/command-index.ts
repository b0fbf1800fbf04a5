/**
 * Looks up commands for ACL rules: by original name, regardless of rename-command, and by category.
 * Source: Redis acl.c ACLLookupCommand, server.c lookupCommandBySdsLogic.
 */
import { aclCategories, categoriesOf } from '../../commands/table/categories.ts';
import type { AclCategory } from '../../commands/table/row.ts';
import { type Command, withSubcommands } from '../../commands/table/table.ts';
import { SharedCommandSets } from './shared-commands.ts';

export class CommandIndex {
  /** Containers come before their subcommands. */
  readonly all: readonly Command[];
  readonly shared: SharedCommandSets;
  readonly #byName: ReadonlyMap<string, Command>;
  #byCategory: ReadonlyMap<string, readonly Command[]> | undefined;

  /** Since Redis 7.2, users are described by the rules that were given. */
  readonly keepsRules: boolean;
  /** Since Redis 7.2, new users have the rule sanitize-payload. */
  readonly sanitizes: boolean;

  constructor(rows: readonly Command[], isNewer = true) {
    this.keepsRules = isNewer;
    this.sanitizes = isNewer;
    this.all = withSubcommands(rows);
    this.shared = new SharedCommandSets(this.all);
    this.#byName = new Map(this.all.map((command) => [command.fullName.toLowerCase(), command]));
  }

  /** "get" or "config|get", in any case. */
  find(name: string): Command | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  /** Commands and subcommands; undefined if the category is unknown. */
  inCategory(name: string): readonly Command[] | undefined {
    // Built when a rule names a category: most nodes never need it.
    this.#byCategory ??= byCategory(this.all);
    return this.#byCategory.get(name.toLowerCase());
  }
}

function byCategory(commands: readonly Command[]): ReadonlyMap<string, readonly Command[]> {
  const found = new Map<AclCategory, Command[]>(aclCategories.map((category) => [category, []]));
  for (const command of commands)
    for (const category of categoriesOf(command)) found.get(category)?.push(command);
  return found;
}
