/**
 * Formats the help: `trib --help` lists commands in groups, and the help of a command begins with examples, since
 * most users look for a line to copy.
 */
import { CommandHelp, Help } from '@oclif/core/help';
import { loadConfig } from './oclif-config.ts';

const titles = {
  inspect: 'INSPECT A CLUSTER',
  slots: 'MOVE SLOTS',
  nodes: 'CHANGE THE NODES OF A CLUSTER',
  repair: 'REPAIR AND RESUME',
  data: 'IMPORT, BACK UP AND RESTORE DATA',
  local: 'RUN A LOCAL CLUSTER',
  more: 'MORE',
};

/** Where `trib --help` lists a command. */
export type HelpGroup = { readonly name: keyof typeof titles; readonly position: number };

const first = ['EXAMPLES', 'USAGE', 'DESCRIPTION'];

class ExamplesFirst extends CommandHelp {
  protected override sections(): ReturnType<CommandHelp['sections']> {
    const rank = ({ header }: { readonly header: string }): number => {
      const place = first.indexOf(header);
      return place < 0 ? first.length : place;
    };
    return super.sections().sort((a, b) => rank(a) - rank(b));
  }
}

class TribHelp extends Help {
  protected override readonly CommandHelpClass = ExamplesFirst;

  protected override formatCommands(commands: Parameters<Help['formatCommands']>[0]): string {
    const width = Math.max(...commands.map(({ id }) => id.length));
    const groupOf = ({ group }: Record<string, unknown>) =>
      (group ?? { name: 'more', position: 0 }) as HelpGroup;
    return Object.entries(titles)
      .map(([name, title]) => {
        const rows = commands
          .filter((command) => groupOf(command).name === name)
          .sort((a, b) => groupOf(a).position - groupOf(b).position)
          .map(({ id, summary }) => [id.padEnd(width), summary]);
        const list = this.renderList(rows, { indentation: 2, spacer: '\n', stripAnsi: this.opts.stripAnsi });
        return this.section(title, list);
      })
      .join('\n\n');
  }
}

/** Prints the help of a command, or the list of commands. */
export async function showHelp(command: string | undefined, root: string): Promise<void> {
  const config = await loadConfig(root);
  await new TribHelp(config).showHelp(command === undefined ? [] : [command]);
}
