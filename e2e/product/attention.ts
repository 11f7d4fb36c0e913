// Records every text that the ATTENTION column has, as `kubectl get --watch` would show it.
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { toolPath } from '#build/tools/tools.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'

export interface AttentionLog extends Disposable {
  /** Each text is prefixed with its kind, as in "EdgeModel: pi-3 is offline". An empty column yields only the kind. */
  readonly texts: ReadonlySet<string>
}

export function watchAttention({ kubeconfig }: Cluster, namespace: string): AttentionLog {
  const texts = new Set<string>()
  const output = '--output=go-template={{.kind}}{{with .status.attention}}: {{.}}{{end}}{{"\\n"}}'
  const children = ['federatedrounds', 'edgemodels', 'deviceprofiles'].map((kind) => {
    const args = [`--kubeconfig=${kubeconfig}`, 'get', kind, `--namespace=${namespace}`, '--watch', output]
    const child = spawn(toolPath('kubectl'), args, { stdio: ['ignore', 'pipe', 'inherit'] })
    createInterface({ input: child.stdout }).on('line', (line) => texts.add(line))
    return child
  })
  return {
    texts,
    [Symbol.dispose]: () => {
      for (const child of children) child.kill()
    },
  }
}
