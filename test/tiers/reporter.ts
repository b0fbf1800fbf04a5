/** Vitest's default output, without the files whose tests all belong to another tier. */
import { DefaultReporter, type TestModule } from 'vitest/node';

const isShown = (file: TestModule): boolean => file.children.size > 0 || file.state() === 'failed';

export default class TierReporter extends DefaultReporter {
  protected override printTestModule(file: TestModule): void {
    if (isShown(file)) super.printTestModule(file);
  }

  override onTestRunEnd(...[files, ...rest]: Parameters<DefaultReporter['onTestRunEnd']>): void {
    super.onTestRunEnd(files.filter(isShown), ...rest);
  }
}
