// The child process in which a site compiles a model with its own release. It never opens a data set.
import { getType } from '#federation/campaign-types.ts'
import { getCompiler } from '#hub/campaign-types/compilers.ts'
import { rename, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readManifest, elementCount } from '#training/manifest.ts'
import type { CompilerOutput, OutputFile } from '#federation/coordinator/compiler.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { TreeDescriptor } from '#federation/trees/descriptor.ts'
import { getMaxLengths } from '#federation/trees/layout.ts'
import { blobFile } from '#federation/wire/blob-files.ts'
import { listGraphBlobs, toCompiledGraphs } from '#federation/wire/graphs.ts'
import { putGraphs } from '#hub/campaigns/put-graphs.ts'
import { createOutputWriter } from '#hub/compiler/output.ts'
import { computeFileDigest } from '#util/digest.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { serveParent } from '#util/process/serve-parent.ts'
import { sumBy } from '#util/sum.ts'
import { identifyModel } from './model-digest.ts'
import { type OwnModel, type ReviewJob, digestLayout } from './model.ts'

async function review({ model, settings, dir }: ReviewJob): Promise<OwnModel> {
  const output = createOutputWriter(join(dir, 'output'))
  const compiled = await getCompiler(settings.type).compile(model, settings, output)
  const put = async (file: CompilerOutput) => {
    const { path, byteLength: size } = file as OutputFile
    const blob = { digest: await computeFileDigest(path), size }
    await fsyncPath(path)
    await rename(path, blobFile(dir, blob))
    return blob
  }
  const graphs = await putGraphs({ put }, compiled)
  await rm((compiled.parameters as OutputFile).path)
  const descriptor: unknown = JSON.parse(await readFile(blobFile(dir, graphs.manifest), 'utf8'))
  const { computation } = getType(settings.type).words
  const identity = computation
    ? { digest: digestValue(graphs), operators: computation }
    : await identifyModel(
        await readFile(model),
        settings.evaluationOnly ? undefined : readManifest(descriptor),
      )
  return {
    ...identity,
    graphs: listGraphBlobs(toCompiledGraphs(graphs)),
    parameters:
      sumBy(compiled.tensors, ({ shape }) => elementCount(shape)) -
      sumBy(compiled.localRanges ?? [], ({ start, end }) => end - start),
    layout: digestLayout(descriptor),
    ...(compiled.sumLength !== undefined && {
      sumLengths: {
        first: compiled.sumLength,
        later: getMaxLengths(TreeDescriptor.parse(descriptor).trees).later,
      },
    }),
  }
}

await serveParent((job) => review(job as ReviewJob))
