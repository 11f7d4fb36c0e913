// The Prometheus Operator's real CRDs, from its Go module.
import { tmpdir } from 'node:os'
import path from 'node:path'
import { run } from '#build/common/run.ts'
import { findGo } from '#build/tools/go-build.ts'
import { waitFor } from '#e2e/cluster/wait.ts'

const MODULE = 'github.com/prometheus-operator/prometheus-operator@v0.85.0'
const CHECKSUM = 'h1:M5xLCLEoaW2IJfnuCwFzzpL+jSVQu3KGT84Pye+fW8s='
const GROUP = 'monitoring.coreos.com'
const PLURALS = ['podmonitors', 'prometheusrules']

/** Returns the files of the kinds that the chart uses. */
export async function findOperatorCrds(): Promise<string[]> {
  const output = await run(await findGo(), ['mod', 'download', '-json', MODULE], {
    cwd: tmpdir(),
    timeoutMs: 300_000,
  })
  const { Dir: dir, Sum: sum } = JSON.parse(output) as { Dir: string; Sum: string }
  if (sum !== CHECKSUM) throw new Error(`${MODULE} has the checksum ${sum}, expected ${CHECKSUM}`)
  return PLURALS.map((plural) => path.join(dir, 'example/prometheus-operator-crd', `${GROUP}_${plural}.yaml`))
}

export async function installOperatorCrds(kubectl: (args: string[]) => Promise<string>): Promise<void> {
  const files = await findOperatorCrds()
  await kubectl(['apply', '--server-side', ...files.map((file) => `--filename=${file}`)])
  await waitFor({ what: `the CRDs of ${GROUP} to appear in discovery`, timeoutMs: 60_000 }, async () => {
    const known = await kubectl(['api-resources', `--api-group=${GROUP}`, '--output=name', '--cached=false'])
    return PLURALS.every((plural) => known.includes(plural)) ? true : undefined
  })
}
