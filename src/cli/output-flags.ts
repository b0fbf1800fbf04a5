/** Flags that choose the format of the output, for every command. */
import { boolean } from '@oclif/core/flags';

export const outputFlags = {
  json: boolean({ summary: 'Print one JSON document.', helpGroup: 'GLOBAL', exclusive: ['events'] }),
  events: boolean({ summary: 'Print each event as a line of JSON as it happens.', helpGroup: 'GLOBAL' }),
  quiet: boolean({ char: 'q', summary: 'Print only warnings, errors and the result.', helpGroup: 'GLOBAL' }),
  'no-color': boolean({ summary: 'Turn off colours, as NO_COLOR does.', helpGroup: 'GLOBAL' }),
};
