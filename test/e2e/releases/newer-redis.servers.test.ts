import { describeEveryCommand } from './every-command.shared.ts';

describeEveryCommand('newer Redis');
