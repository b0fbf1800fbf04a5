/** Words the errors of the YAML parser for people who edit a file. Pure. */
import type { YAMLError } from 'yaml';
import { foreign } from '../../core/secrets.ts';

const reasons: { readonly [Code in YAMLError['code']]?: string } = {
  TAB_AS_INDENT: 'a tab is used for indentation, and YAML allows only spaces',
  BAD_INDENT: 'this line is indented differently from the lines around it',
  MULTIPLE_DOCS: 'a second document begins here (---), and the file must have only one',
  DUPLICATE_KEY: 'this field is set twice',
  BAD_ALIAS: 'this name (*) refers to nothing above it (&)',
  BLOCK_AS_IMPLICIT_KEY: 'two fields are on one line',
  MULTILINE_IMPLICIT_KEY: 'the name of a field needs a colon and a space after it',
  BAD_DQ_ESCAPE: 'unknown escape sequence in double quotes; use single quotes',
  MISSING_CHAR: 'a quote, a bracket, a comma, or the space after a colon is missing',
  UNEXPECTED_TOKEN: 'unexpected character; check quotes and brackets',
};

/** A clause without a full stop. `line` is the text of the line that has the error. */
export function reasonOfYaml({ code, message }: YAMLError, line: string): string {
  if (/^\s*(?:```|~~~)/.test(line)) return 'this line is Markdown (```), not YAML; delete it';
  if (code === 'BAD_SCALAR_START')
    return `a value cannot begin with ${line.includes('@') ? '@' : 'this character'}; put it in quotes`;
  return reasons[code] ?? foreign(message.split('\n')[0] ?? message).replace(/\.$/, '');
}
