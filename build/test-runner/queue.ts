// Orders the one queue that all test files share: by suite, and within a suite the longest file first.
import { relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { getExpectedSeconds } from './expected-times.ts'
import { getSuiteName, SUITES } from './suites.ts'

export class Queue extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const name = ({ moduleId }: TestSpecification): string => relative(this.ctx.config.root, moduleId)
    return Promise.resolve(files.toSorted((a, b) => compareFiles(name(a), name(b))))
  }
}

export function compareFiles(a: string, b: string, expectedSeconds = getExpectedSeconds): number {
  const position = (file: string): number => SUITES.findIndex(({ name }) => name === getSuiteName(file))
  return position(a) - position(b) || expectedSeconds(b) - expectedSeconds(a) || (a < b ? -1 : 1)
}
