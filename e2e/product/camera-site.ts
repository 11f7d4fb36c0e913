// A test site with a lamp: a camera streams it as MJPEG, a controller publishes its color, and a gate follows what the
// camera shows. Every image has a marker in its pixels and metadata, to detect data that leaves a node.
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { MqttClient } from 'mqtt'
import { API_VERSION } from '#crds/common/names.ts'
import { encodeJpeg, encodePng } from '#data-readers/media/encode.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { segment } from '#edge-agent/collector/testing/frames.ts'
import { requireDigest, startCamera, startStream } from '#edge-agent/collector/testing/test-camera.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import type { Manifest } from './example.ts'

/** One pixel per character. It also serves as the camera's password. */
export const MARKER = 'Q7private9ZXk4wJ'
export const LOGIN = { username: 'admin', password: MARKER }
const SIZE = MARKER.length
const FRAME_MS = 100
const COLORS = ['green', 'red'] as const
type Color = (typeof COLORS)[number]

/** Classifies an image by its mean color. Untrained, it always predicts the first class. */
export const LAMP_MODEL = modelBytes({
  inputs: [x('batch', 3, SIZE, SIZE)],
  nodes: [
    node('GlobalAveragePool', ['x'], 'mean'),
    node('Flatten', ['mean'], 'color'),
    node('Gemm', ['color', 'w', 'b'], 'y'),
  ],
  initializers: { w: filled(0, 3, 2), b: filled(0, 2) },
})

/** The first row is the marker. The last has the serial number, so that consecutive images differ. */
function drawLamp(color: Color, serial: number) {
  const data = new Uint8Array(SIZE * SIZE * 3).map((_, at) => {
    const row = Math.floor(at / 3 / SIZE)
    const column = Math.floor(at / 3) % SIZE
    if (row === 0) return MARKER.charCodeAt(column)
    if (row === SIZE - 1) return 200 * ((serial >> column) & 1)
    return at % 3 === (color === 'red' ? 0 : 1) ? 230 : 20
  })
  return { height: SIZE, width: SIZE, channels: 3 as const, data }
}

/** Writes a folder data set. The marker also names its files, a broken file and a directory that is no class. */
export async function writePhotos(dir: string): Promise<void> {
  for (const [name, color] of Object.entries({ green: 'green', red: 'red', [MARKER]: 'red' } as const)) {
    await mkdir(path.join(dir, name), { recursive: true })
    for (let serial = 0; serial < 10; serial++)
      await writeFile(path.join(dir, name, `${MARKER}-${serial}.png`), encodePng(drawLamp(color, serial)))
  }
  await writeFile(path.join(dir, 'red', `${MARKER}.jpg`), Buffer.from(`\xff\xd8\xff${MARKER}`, 'latin1'))
}

/** Returns the forms in which `bytes` contains the marker: as text, or as a row of an image, tensor or request. */
export function findMarker(bytes: Buffer): string[] {
  const planar = Buffer.from(MARKER)
  const interleaved = Buffer.from([...planar].flatMap((value) => [value, value, value]))
  const forms = Object.entries({ planar, interleaved }).flatMap(([layout, row]) =>
    Object.entries({
      bytes: row,
      float32: Buffer.from(Float32Array.from(row).buffer),
      scaled: Buffer.from(Float32Array.from(row, (value) => value / 255).buffer),
      json: row.join(','),
      hex: row.toString('hex'),
      // Base64 depends on the offset modulo 3.
      ...Object.fromEntries([0, 1, 2].map((at) => [`base64+${at}`, row.toString('base64', at, at + 12)])),
    }).map(([encoding, needle]) => ({ name: `${layout} ${encoding}`, needle })),
  )
  return forms.filter(({ needle }) => bytes.includes(needle)).map(({ name }) => name)
}

export interface LampSite extends AsyncDisposable {
  readonly origin: string
  /** Holds a color without publishing it. Resolves with the gate's commands once the last is `expected`. */
  show(color: Color | 'nothing', expected: string): Promise<string[]>
}

/** @param host the address on which the camera listens */
export async function startLampSite(broker: MqttClient, host: string, node: string): Promise<LampSite> {
  const viewers = new Set<(frame: Uint8Array) => void>()
  const stream = requireDigest(MARKER, (_, response) => {
    const send = startStream(response)
    viewers.add(send)
    response.on('close', () => viewers.delete(send))
  })
  const camera = await startCamera(stream, { host })
  const commands: string[] = []
  broker.on('message', (_topic, payload) => {
    // The actuator resends its state, so ignore consecutive duplicates.
    if (payload.toString() !== commands.at(-1)) commands.push(payload.toString())
  })
  await broker.subscribeAsync(`gate/${node}`, { qos: 1 })
  const scene: Scene = { shown: undefined, isRunning: true }
  const running = film(scene, viewers, broker)
  // Disposal rethrows the error.
  running.catch(() => undefined)
  return {
    origin: camera.origin,
    show: async (color, expected) => {
      scene.shown = color
      await waitFor({ what: `the gate command ${expected}`, timeoutMs: 90_000 }, () =>
        commands.at(-1) === expected
          ? Promise.resolve(true)
          : Promise.reject(new Error(`got [${String(commands)}]`)),
      )
      return [...commands]
    },
    [Symbol.asyncDispose]: async () => {
      scene.isRunning = false
      camera[Symbol.dispose]()
      await running
    },
  }
}

interface Scene {
  /** While undefined, the colors alternate and are published as labels. */
  shown: Color | 'nothing' | undefined
  isRunning: boolean
}

/** Each label follows its frame by half an interval. */
async function film(
  scene: Scene,
  viewers: Set<(frame: Uint8Array) => void>,
  broker: MqttClient,
): Promise<void> {
  for (let serial = 0; scene.isRunning; serial++) {
    const color = scene.shown ?? COLORS[Math.floor(serial / 5) % 2] ?? 'red'
    if (color !== 'nothing') {
      const jpeg = await encodeJpeg(drawLamp(color, serial))
      const frame = Buffer.concat([jpeg.subarray(0, 2), segment(0xfe, MARKER), jpeg.subarray(2)])
      for (const send of viewers) send(frame)
    }
    await sleep(FRAME_MS / 2)
    if (scene.shown === undefined) await broker.publishAsync('lamp/color', color)
    await sleep(FRAME_MS / 2)
  }
}

const manifest = (kind: string, name: string, spec: Manifest['spec']): Manifest => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name },
  spec,
})

export interface LampSettings {
  readonly nodeSelector: object
  readonly camera: string
  readonly broker: string
  /** The fail-safe's timeout. Without it, the profile has no actuator. */
  readonly failSafeSeconds?: number
}

/** The camera's Secret is named `login`. The data set `photos` is a folder; see writePhotos. */
export function buildProfile({ nodeSelector, camera, broker, failSafeSeconds }: LampSettings): Manifest {
  const values = [
    { text: 'red', value: 0 },
    { text: 'green', value: 1 },
  ]
  const gate = {
    name: 'gate',
    mqtt: { address: broker, topic: 'gate/{node}' },
    model: 'frames',
    dataset: 'frames',
    switchOn: { class: 'green', payload: 'open' },
    switchOff: { class: 'red', payload: 'close' },
    failSafe: { afterSeconds: failSafeSeconds, payload: 'blink' },
  }
  return manifest('DeviceProfile', 'lamps', {
    nodeSelector,
    sensors: [
      {
        name: 'camera',
        camera: { address: `${camera}/{node}.mjpeg?key={password}`, secretRef: { name: 'login' } },
        frames: { perSecond: 1000 / FRAME_MS },
      },
      {
        name: 'lamp',
        mqtt: { address: broker, topic: 'lamp/color' },
        properties: [{ name: 'color', values }],
      },
    ],
    datasets: [
      { name: 'frames', sensor: 'camera' },
      { name: 'colors', sensor: 'lamp' },
      { name: 'photos', hostPath: PHOTOS_DIR, files: '**/*', labels: { type: 'Folder' } },
    ],
    ...(failSafeSeconds !== undefined && { actuators: [gate] }),
  })
}

export const PHOTOS_DIR = '/srv/tributary/photos'

/** Returns an EdgeModel and a FederatedRound, both named like their data set. */
export function buildCampaign(name: 'frames' | 'photos', nodeSelector: object, spec: object): Manifest[] {
  const later = { column: 'color', below: [0.5], later: { dataset: 'colors', withinSeconds: 1 } }
  return [
    manifest('EdgeModel', name, {
      source: { storageUri: 'configmap://lamp-model/model.onnx' },
      inputs: [{ image: {} }],
      outputs: [{ classes: COLORS, ...(name === 'frames' && later) }],
      ...(name === 'frames' && { serving: { nodeSelector } }),
    }),
    manifest('FederatedRound', name, {
      modelRef: { name },
      dataset: name,
      participants: { profiles: ['lamps'] },
      training: {
        loss: { type: 'SoftmaxCrossEntropy' },
        optimizer: { type: 'SGD', learningRate: 0.5 },
        batchSize: 8,
        epochs: 5,
        seed: 1,
      },
      evaluation: { holdoutFraction: 0.25 },
      ...spec,
    }),
  ]
}
