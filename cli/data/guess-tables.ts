// Proposes manifests for a directory of tables, guessing what `init` takes from its flags.
import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import { listDataDirs } from '#local/folder/campaign-folder.ts'
import { findTestSet } from '#local/folder/test-set.ts'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'
import { readBounded } from '#util/files/bounded.ts'
import { readModelPorts } from '../init/columns/match-model.ts'
import { proposeForColumns } from '../init/columns/propose.ts'
import { profileTables } from '../init/columns/source.ts'
import type { TargetFlags } from '../init/columns/target.ts'
import { set } from '../init/decisions.ts'
import { isTableFile } from '../init/files/locate.ts'
import { readTables } from '../init/files/read.ts'
import { extend, type Proposal } from '../init/proposal.ts'
import { Question } from '../init/question.ts'
import { MODEL_FILE } from '../init/render.ts'
import { findSource } from '../init/sources.ts'

const LABEL_NAME = /^(?:labels?|target|class|y)$/i

/** Returns undefined if there are no tables. The nodes are the directories in data/, or else `root` itself. */
export async function guessTables(
  name: string,
  root: string,
): Promise<{ proposal: Proposal; dirs: string[] } | undefined> {
  const nodes = [...listDataDirs(root).values()]
  const dirs = nodes.length > 0 ? nodes : [root]
  if (!dirs.some((cwd) => globSync(['*', '*=*/**/*'], { cwd }).some(isTableFile))) return undefined
  const sources = new Map(dirs.map((path) => [path, { path, isDirectory: true }]))
  const test = nodes.length > 0 ? findTestSet(root, { hostPath: 'test.csv' }).path : undefined
  const data = await readTables(name, {
    sources,
    test: test === undefined ? undefined : await findSource(test),
  })
  const columns = [...([...data.nodes.values()][0]?.columns.keys() ?? [])]
  const label = columns.find((column) => LABEL_NAME.test(column)) ?? columns.at(-1)
  const file = join(root, MODEL_FILE)
  const model = existsSync(file) ? readModelPorts(await readBounded(file, MAX_MODEL_BYTES)) : undefined
  const source = profileTables(data)
  // `holds` says whether the model returns logits or probabilities. Without a model file we cannot tell, so omit it.
  const propose = (flags: TargetFlags): Proposal =>
    extend(proposeForColumns(source, flags, model), () =>
      model ? [] : [set('model.outputs.0.holds', undefined)],
    )
  try {
    return { dirs, proposal: propose({ label }) }
  } catch (error) {
    if (!(error instanceof Question)) throw error
    return { dirs, proposal: propose({ label, task: 'regression' }) }
  }
}
