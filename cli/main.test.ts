/* Runs the CLI as a child process on real files. */
import { execFile } from 'node:child_process'
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type CompileReport, readModel } from '#training/index.ts'
import { readManifest } from '#training/manifest.ts'
import { MLP, modelBytes, node, x } from '#training/testdata/models.ts'
import { readModelFile } from './model/read-model.ts'
import { CLI_PROGRAM } from './testing/entry.ts'

const cnn = fileURLToPath(new URL('../libraries/training/testdata/cnn.onnx', import.meta.url))
const externalDataModel = fileURLToPath(
  new URL('../libraries/training/zoo/torch/mlp-default.onnx', import.meta.url),
)
const linear = fileURLToPath(
  new URL('../libraries/training/zoo/sklearn/logistic-default.onnx', import.meta.url),
)
const classifier = fileURLToPath(
  new URL('../libraries/training/zoo/sklearn/classifier.onnx', import.meta.url),
)

interface CliResult {
  status: number
  stdout: string
  stderr: string
}

async function tributary(...args: string[]): Promise<CliResult> {
  return await new Promise((resolve) => {
    execFile(process.execPath, [CLI_PROGRAM, ...args], { timeout: 120_000 }, (error, stdout, stderr) => {
      resolve({ status: error ? Number(error.code) : 0, stdout, stderr })
    })
  })
}

describe('tributary model', () => {
  let folder: string
  const inFolder = (name: string): string => path.join(folder, name)

  beforeAll(async () => {
    folder = await mkdtemp(path.join(os.tmpdir(), 'tributary-cli-'))
    const untrainable = modelBytes({
      inputs: [x('batch', 'length')],
      nodes: [node('MatMul', ['x', 'w1'], 'a'), node('Det', ['a'], 'h'), node('MatMul', ['h', 'w2'], 'y')],
      initializers: MLP.initializers!,
    })
    await writeFile(inFolder('untrainable.onnx'), untrainable)
    await writeFile(inFolder('varying.onnx'), modelBytes({ ...MLP, inputs: [x('batch', 'length')] }))
    await writeFile(inFolder('text.onnx'), 'not a model')
    await writeFile(inFolder('list.json'), '[]')
    const settings = { optimizer: { type: 'SGD', momentum: 0.5 }, batchSize: 3, stepsPerCall: 4 }
    await writeFile(inFolder('settings.json'), JSON.stringify(settings))
  })

  afterAll(async () => {
    await rm(folder, { recursive: true })
  })

  it('`inspect` describes a trainable model', async () => {
    const { status, stdout, stderr } = await tributary('model', 'inspect', cnn)
    expect(stderr).toBe('')
    expect(status).toBe(0)
    const lines = stdout.split('\n').map((line) => line.replaceAll(/ +/g, ' '))
    expect(lines).toContain('input x float32 [batch, 1, 8, 8]')
    expect(lines).toContain('Conv 2 yes')
    expect(lines).toContain('Constant 2 constants')
    expect(lines).toContain('4.weight [10, 6, 3, 3] 540 learns')
    expect(lines).toContain('5.running_var [10] 10 state')
    expect(lines).toContain('elements: 806 trainable, 32 running state, 0 constant')
    expect(lines.at(-2)).toBe('can be trained')
  })

  it('`inspect --json` prints the result as JSON and applies --frozen', async () => {
    const { stdout } = await tributary('model', 'inspect', cnn, '--json', '--frozen', '0.*', '4.bias')
    expect(JSON.parse(stdout)).toMatchObject({
      trainable: true,
      problems: [],
      elements: { learns: 736, state: 32, constant: 70 },
    })
  })

  it('`inspect` requires --output for a model with several outputs', async () => {
    const unnamed = await tributary('model', 'inspect', classifier)
    expect(unnamed.status).toBe(1)
    expect(unnamed.stdout).toContain('the model has 2 outputs ("label", "probabilities"); `output` must name')
    const named = await tributary('model', 'inspect', classifier, '--output', 'probabilities')
    expect(named.status).toBe(0)
    expect(named.stdout).toMatch(/^ai\.onnx\.ml\.ArrayFeatureExtractor +1 +no$/m)
    expect(named.stdout).toMatch(/^elements: 83 trainable/m)
  })

  it('`inspect` lists every problem of an untrainable model and exits with 1', async () => {
    const { status, stdout, stderr } = await tributary('model', 'inspect', inFolder('untrainable.onnx'))
    expect(status).toBe(1)
    expect(stderr).toBe('')
    expect(stdout).toMatch(/^Det +1 +no$/m)
    const problems = stdout.slice(stdout.indexOf('cannot be trained:'))
    expect(problems).toMatch(/\n {2}- input "x": dimension 1 is "length"/)
    expect(problems).toMatch(/\n {2}- operator without a gradient: Det "h" \(output "h"\); remove it/)
  })

  it('`compile` writes the training graphs, manifest, parameters and report', async () => {
    const out = inFolder('deep/compiled')
    const flags = [
      '--loss',
      'SoftmaxCrossEntropy',
      '--configuration',
      inFolder('settings.json'),
      '--batch-size',
      '5',
      '--memory-limit',
      '64Mi',
      '--threads',
      '2',
    ]
    const { status, stdout, stderr } = await tributary('model', 'compile', cnn, '--out', out, ...flags)
    expect(stderr).toBe('')
    expect(status).toBe(0)
    expect(stdout).toMatch(/^batch +5 rows in training, 5 in evaluation$/m)
    expect(stdout).toMatch(/^threads +2, used within each operator$/m)
    expect(stdout).toMatch(/^plan +limit 64\.0 MiB: full batch, no recomputation$/m)
    expect((await readdir(out)).sort()).toEqual([
      'evaluation.onnx',
      'manifest.json',
      'parameters.bin',
      'report.json',
      'training-step.onnx',
    ])
    const manifest = readManifest(JSON.parse(await readFile(path.join(out, 'manifest.json'), 'utf8')))
    expect(manifest).toMatchObject({ batchSize: 5, optimizer: { type: 'SGD', momentum: 0.5 } })
    expect((await readFile(path.join(out, 'parameters.bin'))).length).toBe(4 * manifest.parameterCount)
    const report = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8')) as CompileReport
    const step = await readFile(path.join(out, 'training-step.onnx'))
    expect(report.files.trainingStep).toBe(step.length)
    expect(report.stepsPerCall).toBe(4)
  })

  it('`pack` converts a scikit-learn linear model into a trainable model', async () => {
    const out = inFolder('packed-linear.onnx')
    expect(await tributary('model', 'pack', linear, '--out', out)).toMatchObject({ status: 0, stderr: '' })
    expect((await tributary('model', 'inspect', out, '--output', 'output_probability')).stdout).toContain(
      'can be trained',
    )
  })

  it('`pack --size` gives dynamic dimensions a fixed size', async () => {
    const out = inFolder('packed-sizes.onnx')
    const file = inFolder('varying.onnx')
    const packed = await tributary(
      'model',
      'pack',
      file,
      '--out',
      out,
      '--size',
      'batch=3',
      '--size',
      'x:1=3',
    )
    expect(packed).toMatchObject({ status: 0, stderr: '' })
    expect((await readModelFile(out)).inputs).toEqual([x(3, 3)])
  })

  it('`pack` inlines external weights into a single file', async () => {
    const out = inFolder('packed.onnx')
    const { status, stdout, stderr } = await tributary('model', 'pack', externalDataModel, '--out', out)
    expect(stderr).toBe('')
    expect(status).toBe(0)
    expect(stdout).toMatch(/^\d+ bytes written to .*packed\.onnx\n$/)
    expect(readModel(await readFile(out))).toEqual(await readModelFile(externalDataModel))
  })

  const errorCases: { name: string; args: () => string[]; want: RegExp }[] = [
    {
      name: 'a missing file',
      args: () => ['inspect', inFolder('nothing.onnx')],
      want: /cannot read .*nothing\.onnx: no such file or directory/,
    },
    {
      name: 'a directory',
      args: () => ['inspect', folder],
      want: /cannot read .*: it is a directory, not a file/,
    },
    {
      name: 'a file that is not a model',
      args: () => ['inspect', inFolder('text.onnx')],
      want: /the bytes are not an ONNX model.*torch\.onnx\.export/,
    },
    {
      name: 'compiling an untrainable model',
      args: () =>
        compile(inFolder('untrainable.onnx'), '--loss', 'Huber', '--optimizer', 'SGD', '--batch-size', '2'),
      want: /the model cannot be trained: input "x": dimension 1.*without a gradient: Det "h"/,
    },
    {
      name: 'an unknown loss and a missing batch size',
      args: () => compile(cnn, '--loss', 'Hinge', '--optimizer', 'SGD'),
      want: /training configuration: .*batchSize.*; .*SoftmaxCrossEntropy.*loss\.type/,
    },
    {
      name: 'a non-numeric batch size',
      args: () => compile(cnn, '--loss', 'SoftmaxCrossEntropy', '--optimizer', 'SGD', '--batch-size', '2e'),
      want: /--batch-size is "2e", expected a positive integer/,
    },
    {
      name: 'a memory limit with an unknown unit',
      args: () => compile(cnn, '--configuration', inFolder('settings.json'), '--memory-limit', '64MB'),
      want: /--memory-limit is "64MB", expected an integer number of bytes with an optional suffix k, M, G, Ki, Mi or Gi/,
    },
    {
      name: 'a model that exceeds the memory limit',
      args: () =>
        compile(cnn, ...['--configuration', inFolder('settings.json'), '--memory-limit', '1k']).concat(
          ...['--loss', 'SoftmaxCrossEntropy'],
        ),
      want: /memoryLimit is 1000 bytes; training needs about \d+ at least/,
    },
    {
      name: 'a configuration that is not a JSON object',
      args: () => compile(cnn, '--configuration', inFolder('list.json')),
      want: /list\.json is not a training configuration: expected a JSON object/,
    },
    {
      name: 'a configuration file of unbounded size',
      args: () => compile(cnn, '--configuration', '/dev/zero'),
      want: /\/dev\/zero exceeds the limit of \d+ bytes/,
    },
    {
      name: 'an output path below a regular file',
      args: () => [
        ...['compile', cnn, '--out', path.join(inFolder('list.json'), 'out')],
        ...['--loss', 'SoftmaxCrossEntropy', '--optimizer', 'SGD', '--batch-size', '2'],
      ],
      want: /cannot write .*list\.json.*: a path component is not a directory/,
    },
  ]
  const compile = (file: string, ...flags: string[]): string[] => [
    ...['compile', file, '--out', inFolder('out')],
    ...flags,
  ]
  it.each(errorCases)('prints a one-line error for invalid input: $name', async ({ args, want }) => {
    const { status, stdout, stderr } = await tributary('model', ...args())
    expect(status).toBe(1)
    expect(stdout).toBe('')
    expect(stderr).toMatch(/^tributary: [^\n]+\n$/)
    expect(stderr).toMatch(want)
  })
})

describe('tributary check', () => {
  let folder: string
  const inFolder = (name: string): string => path.join(folder, name)
  const digits = fileURLToPath(new URL('../examples/digits/manifests/', import.meta.url))

  beforeAll(async () => {
    folder = await mkdtemp(path.join(os.tmpdir(), 'tributary-check-'))
  })

  afterAll(async () => {
    await rm(folder, { recursive: true })
  })

  it('accepts valid manifests and skips other API groups', async () => {
    await writeFile(inFolder('pod.yaml'), 'apiVersion: v1\nkind: Pod\nspec: 7\n')
    const names = await readdir(digits)
    const files = names.map((name) => path.join(digits, name))
    const { status, stdout } = await tributary('check', ...files, inFolder('pod.yaml'))
    expect(stdout).toMatch(/^[1-9]\d* valid, 1 skipped \(other API groups\)\n$/)
    expect(status).toBe(0)
  })

  it('warns about a Tributary kind in another API group', async () => {
    await writeFile(inFolder('typo.yaml'), 'apiVersion: tributary.io/v1alpha1\nkind: EdgeModel\n')
    const { status, stdout } = await tributary('check', inFolder('typo.yaml'))
    expect(stdout).toMatch(/EdgeModel: warning: skipped .* tributary\.dev\/v1alpha1\?\n0 valid, 1 skipped/)
    expect(status).toBe(0)
  })

  it('states in its help where references are checked', async () => {
    const { stdout } = await tributary('check', '--help')
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('with manifests/ or data/, also follow references')
  })

  it('checks a campaign folder, and warns if its model is too large for a ConfigMap', async () => {
    const campaign = inFolder('large-model')
    await cp(
      path.join(import.meta.dirname, '../examples/digits/manifests'),
      path.join(campaign, 'manifests'),
      {
        recursive: true,
      },
    )
    await writeFile(path.join(campaign, 'model.onnx'), Buffer.alloc(2 ** 20 + 1))
    const { status, stdout } = await tributary('check', campaign)
    expect(stdout).toMatch(/EdgeModel "digits": warning: .* at most 1 MiB.*sha256:[0-9a-f]{64}.*\n3 valid/s)
    expect(status).toBe(0)
  })

  it('reports the invalid field of each manifest, even if another file cannot be parsed', async () => {
    const model = (name: string, uri: string): string =>
      `apiVersion: tributary.dev/v1alpha1\nkind: EdgeModel\nmetadata: { name: ${name} }\nspec: { source: { storageUri: "${uri}" } }\n`
    const file = inFolder('models.yaml')
    await writeFile(file, `${model('a', 'configmap://a/b')}---\n${model('b', String.raw`s3:\e[2J`)}`)
    await writeFile(inFolder('broken.yaml'), 'kind: [')
    const { status, stdout } = await tributary('check', inFolder('broken.yaml'), file)
    const lines = stdout.split('\n')
    expect(lines[0]).toContain(`${inFolder('broken.yaml')}:1: invalid YAML: `)
    expect(lines[1]).toContain(`${file}:9: EdgeModel "b": spec.source.storageUri: Invalid value: `)
    expect(lines[1]).not.toContain('\u001B')
    expect(lines.slice(2)).toEqual(['1 valid, 0 skipped (other API groups)', ''])
    expect(status).toBe(2)
  })

  it('does not load the hub, the edge program or ONNX Runtime', async () => {
    const hook =
      "import { registerHooks } from 'node:module'\n" +
      'registerHooks({ load: (url, ...rest) => (console.error(url), rest[1](url, rest[0])) })'
    const options = ['--import', `data:text/javascript,${encodeURIComponent(hook)}`]
    // Only the sources show which modules are loaded.
    const source = path.join(import.meta.dirname, 'main.ts')
    const args = [...options, source, 'check', path.join(digits, 'edge-model.yaml')]
    const { stderr } = await promisify(execFile)(process.execPath, args)
    expect(stderr).toContain('/crds/validation/')
    expect(stderr).not.toMatch(
      /onnxruntime|\/hub\/(?!roles)|\/(operator\/kube|data-readers)\/|\/edge-agent\/(model-server|fetcher|trainer|program)/,
    )
  })

  it('fails if a file does not exist', async () => {
    const { status, stderr } = await tributary('check', inFolder('nowhere.yaml'))
    expect(stderr).toBe(`tributary: cannot read ${inFolder('nowhere.yaml')}: no such file or directory\n`)
    expect(status).toBe(1)
  })
})
