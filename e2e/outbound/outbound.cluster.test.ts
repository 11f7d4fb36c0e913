// Checks that no program phones home. The programs run a full campaign in an isolated network namespace. Each program
// must connect only to the expected servers and write only to its own directories.
import { beforeAll, describe, expect, it } from 'vitest'
import { ensurePackages } from '#build/common/system-packages.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { createProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { BUNDLES } from '#util/process/testing/bundles.ts'
import type { Traces } from './traced-program.ts'

const PROGRAMS: readonly { name: string; peers: readonly string[] }[] = [
  { name: 'operator', peers: ['API server', 'hub'] },
  { name: 'hub', peers: ['API server', 'bucket', 'registry'] },
  { name: 'edge controller', peers: ['hub'] },
  { name: 'training pod', peers: ['edge controller', 'hub'] },
  { name: 'agent', peers: [] },
  { name: 'fetcher', peers: ['edge controller', 'hub'] },
  { name: 'tool', peers: [] },
]

const packages = [
  { file: '/usr/bin/strace', package: 'strace' },
  { file: '/usr/bin/unshare', package: 'util-linux' },
  { file: '/sbin/ip', package: 'iproute2' },
]

describe('a campaign in an isolated network namespace', () => {
  let reports: Record<string, Traces>
  beforeAll(async () => {
    const write = (text: string): boolean => process.stderr.write(text)
    await ensurePackages(packages, createProgress({ isTTY: false, write, now: () => performance.now() }))
    const script = `${checkoutFolder}/e2e/outbound/main.ts`
    // The traced programs do not get these variables.
    const kept = ['PATH', BUNDLES, 'NODE_COMPILE_CACHE'].map((name) => `"${name}=$${name}"`).join(' ')
    const inside = `ip link set lo up && exec env --ignore-environment ${kept} "$0" "$1"`
    const unshareArgs = ['--user', '--map-root-user', '--net', 'sh', '-c', inside, process.execPath, script]
    reports = JSON.parse(await run('unshare', unshareArgs, { timeoutMs: 280_000 })) as typeof reports
  })

  it.each(PROGRAMS)(
    '$name connects only to $peers and creates no files outside its directories',
    ({ name, peers }) => {
      // The test is only meaningful if ONNX Runtime was loaded. These three programs never load it.
      const loadedOnnxRuntime = !['operator', 'fetcher', 'edge controller'].includes(name)
      expect(reports[name]).toEqual({ peers, loadedOnnxRuntime, made: [] })
    },
  )
})
