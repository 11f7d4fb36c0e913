import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { isKilledAsGroup } from './oom-score.ts'

it.each([
  ['a container under cgroup v2', '1\n', true],
  ['a kubelet with singleProcessOOMKill', '0\n', false],
  ['cgroup v1', undefined, false],
])('knows whether the OOM killer takes all processes of %s', async (_, content, expected) => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-cgroup-'))
  if (content) await writeFile(join(dir.path, 'memory.oom.group'), content)
  expect(isKilledAsGroup(dir.path)).toBe(expected)
})
