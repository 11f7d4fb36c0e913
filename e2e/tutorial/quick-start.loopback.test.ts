// Checks the files of the quick start, without a cluster.
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parseAllDocuments, parse } from 'yaml'
import { checkoutFolder } from '#build/common/paths.ts'
import { buildModel } from '#cli/init/model/build-model.ts'
import { generatePumps } from '#edge-agent/example/pumps.ts'
import { runCommand } from './guide.ts'
import { EDGE_NODES, QUICK_START } from './quick-start.ts'

const EXAMPLE = path.join(checkoutFolder, 'examples/quickstart')

it("has manifests that contain the README's excerpts", async () => {
  const excerpts = parseAllDocuments(QUICK_START.manifests).map((document) => document.toJS() as object)
  const names = ['device-profile', 'edge-model', 'federated-round']
  const texts = await Promise.all(names.map((name) => readFile(`${EXAMPLE}/manifests/${name}.yaml`, 'utf8')))
  expect(texts.map((text) => parse(text) as object)).toMatchObject(excerpts)
})

it('has the model that `init --model linear` builds', async () => {
  const built = buildModel({ task: 'classification', isLinear: true, inputs: 4, outputs: 6, rows: 1000 })
  expect(await readFile(path.join(EXAMPLE, 'model.onnx'))).toEqual(Buffer.from(built))
})

it("is more accurate on other nodes' pumps than the nodes alone", async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'tributary-quick-start-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  await cp(EXAMPLE, folder, { recursive: true })
  for (const node of EDGE_NODES) {
    await mkdir(path.join(folder, 'data', node), { recursive: true })
    await writeFile(path.join(folder, 'data', node, 'pumps.csv'), generatePumps(node))
  }
  const others = ['a', 'b', 'c', 'd'].map((node, index) =>
    generatePumps(node).replace(index ? /.*\n/ : '', ''),
  )
  await writeFile(path.join(folder, 'test.csv'), others.join(''))
  expect(await runCommand('tributary simulate .', folder)).toMatch(
    /On the test set, .* is better than a node's own/,
  )
})
