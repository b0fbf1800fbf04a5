/** `trib completion`: prints a shell completion script. */
import { string } from '@oclif/core/args';
import { BareCommand } from '../../cli/base-command.ts';
import type { CommandRow } from './model.ts';

export class Completion extends BareCommand {
  static override summary = 'Print a completion script for bash, zsh or fish.';
  static override description =
    'bash: add `source <(trib completion bash)` to ~/.bashrc. zsh: save the script as _trib in a folder of $fpath. fish: save it as ~/.config/fish/completions/trib.fish.';
  static override usage = 'completion bash|zsh|fish';
  static override examples = [
    'source <(<%= config.bin %> completion bash)',
    '<%= config.bin %> completion fish > ~/.config/fish/completions/trib.fish',
  ];
  static override args = {
    shell: string({
      summary: 'Shell that reads the script.',
      options: ['bash', 'zsh', 'fish'],
      required: true,
    }),
  };

  override async run(): Promise<void> {
    const { args } = await this.parse(Completion);
    const { completionScript } = await import('./script.ts');
    const { loadConfig } = await import('../../cli/oclif-config.ts');
    const { commands } = await loadConfig(this.config.options.root);
    // oclif declares fewer fields than its rows have.
    const rows: readonly CommandRow[] = commands as readonly CommandRow[];
    process.stdout.write(completionScript(args.shell, rows));
  }
}
