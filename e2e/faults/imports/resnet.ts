// Exports pretrained ResNet-18 with PyTorch, and checks that a cluster's nodes serve it.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { run } from '#build/common/run.ts'
import { row, type Row } from '#build/report/rows.ts'
import { predict } from '#cli/testing/predict.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { type Ref, waitForRollout } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'

const TIMEOUT_MS = 10 * 60_000
const TOLERANCE = 1e-3

const Sample = z.object({ input: z.array(z.number()), output: z.array(z.number()) })

export interface ResNet extends z.infer<typeof Sample> {
  readonly file: string
}

export async function exportResNet(directory: string): Promise<ResNet> {
  const python = await getBenchmarkPython(
    await readRequirements(new URL('requirements.txt', import.meta.url)),
  )
  await run(python, ['-B', join(import.meta.dirname, 'export_resnet.py'), directory], {
    timeoutMs: TIMEOUT_MS,
  })
  const sample = Sample.parse(JSON.parse(await readFile(join(directory, 'sample.json'), 'utf8')))
  return { ...sample, file: join(directory, 'resnet18.onnx') }
}

/**
 * Waits for the rollout, and counts the nodes that answer as PyTorch does.
 * @param route completes the row's name, such as "by push"
 */
export async function countServingNodes(
  cluster: Cluster,
  ref: Ref,
  { input, output }: ResNet,
  { route, startedMs }: { route: string; startedMs: number },
): Promise<Row> {
  await waitForRollout(cluster, ref, TIMEOUT_MS)
  const seconds = (performance.now() - startedMs) / 1000
  const errors: number[] = []
  for (const node of edgeNodes(cluster)) {
    const agent = `http://${await cluster.agentAddress(node)}`
    const [found = []] = (await predict(agent, `${ref.namespace}.${ref.name}`, [input])).rows
    errors.push(Math.max(...output.map((value, index) => Math.abs(value - (found[index] ?? Infinity)))))
  }
  return row({
    name: `nodes that serve ResNet-18 ${route}`,
    value: errors.filter((error) => error < TOLERANCE).length,
    goal: errors.length,
    unit: 'nodes',
    note: `after ${seconds.toFixed(0)} s; the logits differ from PyTorch’s by at most ${Math.max(...errors).toExponential(0)}`,
  })
}
