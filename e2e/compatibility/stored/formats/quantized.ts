// What 0.4.0 stores about the quantized forms of a model.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Manifests from '#federation/artifact/manifest.ts'
import type * as Forms from '#federation/artifact/tflite-form.ts'
import type * as Offers from '#hub/compiler/quantized/form.ts'
import type * as Models from '#hub/models/stored-model.ts'
import { computeDigest } from '#util/digest.ts'
import type * as Compiler from '#training/compiler/evaluation/quantized-form.ts'
import type * as Training from '#training/index.ts'
import type * as Runtime from '#training/runtime/quantized-form.ts'
import type * as Imports from '#training/tflite/import.ts'
import type * as Records from '#training/tflite/quantized/record.ts'
import type { QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'

import { type Formats, type Load, MODEL } from '../format.ts'
import { KEY, TRUSTED, VERSION } from './agent.ts'
import { compile } from './graphs.ts'
import { KEPT } from './hub.ts'
import { FORM_RESULTS, MODEL_UID } from './values.ts'

const VERDICT: Required<QuantizationVerdict> = {
  state: 'Failed',
  offered: false,
  fallbackVersion: 1,
  metric: 'accuracy',
  float32: 0.9,
  quantized: 0.8,
  limit: 0.89,
  nodes: 2,
  samples: 50,
  note: 'one node is outdated',
}

async function importSource(load: Load): Promise<Uint8Array> {
  const { toOnnx } = await load<typeof Imports>('libraries/training/tflite/import.ts')
  const { withQuantizedForm } = await load<typeof Offers>('hub/compiler/quantized/form.ts')
  return await withQuantizedForm(toOnnx(readFixture('int8-mlp')))
}

const loadRecords = async (load: Load) =>
  await load<typeof Records>('libraries/training/tflite/quantized/record.ts')

export const QUANTIZED_FORMATS: Formats = {
  'tributary.quantization and tributary.tflite.quantized': {
    write: async (load, folder) => {
      const { readRecord, withRecord } = await loadRecords(load)
      const model = await importSource(load)
      const record = { ...readRecord(model), ...FORM_RESULTS, verdict: VERDICT } as Records.QuantizationRecord
      await writeFile(join(folder, 'model.onnx'), withRecord(model, record))
    },
    // The hub builds the next form from the stored source and ranges.
    read: async (load, folder) => {
      const { extractTflite } = await load<typeof Forms>('libraries/federation/artifact/tflite-form.ts')
      const { withQuantizedForm } = await load<typeof Offers>('hub/compiler/quantized/form.ts')
      const model = await readFile(join(folder, 'model.onnx'))
      const rebuilt = await withQuantizedForm(model, { plan: { offerUnevaluated: true } }, {})
      const forms = [model, rebuilt].map((file) => computeDigest(extractTflite(file) ?? new Uint8Array()))
      return { record: (await loadRecords(load)).readRecord(model), forms }
    },
  },
  'tributary.form': {
    tolerance: 1e-5,
    write: async (load, folder) => {
      const { compileQuantizedForm } = await load<typeof Compiler>(
        'libraries/training/compiler/evaluation/quantized-form.ts',
      )
      const { readRecord, withRecord } = await loadRecords(load)
      const source = await importSource(load)
      const model = withRecord(source, {
        ...readRecord(source),
        ...FORM_RESULTS,
      } as Records.QuantizationRecord)
      const [frozen] = (await compile(load, model)).manifest.parameters
      const { manifest, initialParameters } = await compile(load, model, { frozen: [frozen?.name ?? ''] })
      await writeFile(join(folder, 'descriptor'), JSON.stringify(manifest))
      await writeFile(join(folder, 'parameters'), initialParameters)
      await writeFile(join(folder, 'form'), (await compileQuantizedForm(model, manifest, undefined)).file)
    },
    read: async (load, folder) => {
      const { readManifest } = await load<typeof Training>('libraries/training/index.ts')
      const { loadQuantizedForm } = await load<typeof Runtime>('libraries/training/runtime/quantized-form.ts')
      const manifest = readManifest(JSON.parse(await readFile(join(folder, 'descriptor'), 'utf8')))
      const parameters = new Float32Array(Uint8Array.from(await readFile(join(folder, 'parameters'))).buffer)
      const round = { manifest, parameters, ranges: undefined }
      await using form = await loadQuantizedForm(await readFile(join(folder, 'form')), round)
      const samples = { x: Float32Array.of(0.5, -0.25, 1, 0), y: Int32Array.of(1), count: 1 }
      const { metrics } = await form.evaluate({ samples, parameters: form.parameters.float32 })
      return { digest: form.digest, hasRanges: form.hasRanges, loss: metrics.loss }
    },
  },
  'a version manifest with quantization': {
    write: async (load, folder) => {
      const { signManifest } = await load<typeof Manifests>('libraries/federation/artifact/manifest.ts')
      const version = { ...VERSION, quantization: VERDICT }
      await writeFile(join(folder, 'manifest.json'), signManifest(version, KEY))
    },
    read: async (load, folder) => {
      const { verifyManifest } = await load<typeof Manifests>('libraries/federation/artifact/manifest.ts')
      return verifyManifest(await readFile(join(folder, 'manifest.json')), TRUSTED)
    },
  },
  "a model's plan and version with quantization and followers": {
    write: async (load, folder) => {
      const { Model } = await load<typeof Models>('hub/models/stored-model.ts')
      const model = await Model.create(folder, {
        ...MODEL,
        uid: MODEL_UID,
        storageUri: '',
        digest: '',
        servingNodes: ['edge-a', 'clinic'],
        data: '',
        rollout: { rollout: '{}', steps: [], heldNodes: [], followers: { nodes: ['clinic'] } },
        quantization: { metric: 'accuracy', worseByAtMost: 0.01, offerUnevaluated: true },
      })
      await model.addVersion({ ...KEPT, quantization: VERDICT })
    },
    read: async (load, folder) => {
      const model = await (await load<typeof Models>('hub/models/stored-model.ts')).Model.load(folder, 0)
      return model && { plan: model.plan, versions: model.versions }
    },
  },
}
