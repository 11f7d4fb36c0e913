// Ingests one sensor's JPEG frames. Each frame either becomes a row or is counted with a skip reason. Frames are checked
// for completeness but never decoded, and are timestamped on arrival.
import { hash } from 'node:crypto'

import { LruMap } from '#util/lru-map.ts'

import type { Sensor } from '../configuration.ts'
import type { SensorIntake } from '../intake/intake.ts'
import { SkipCounter, type SkipTotals } from '../intake/skip-counter.ts'
import { getFixedDevice, isDeviceName } from '../payloads/read.ts'
import type { Problem } from '../problems.ts'
import type { Row } from '../row.ts'
import type { ReceivedMessage } from '../sources/source.ts'
import { type Topic, parseTopicTemplate } from '../topic.ts'
import { type Jpeg, isJpeg, parseJpeg } from './jpeg.ts'
import { FrameSettings, describeFrameLimit, getFrameLimit } from './settings.ts'

export interface FrameListeners {
  readonly store: (row: Row) => void
  /** Gets the frames that may drive actuators. */
  readonly act: (row: Row) => void
}

interface Camera {
  seenMs: number
  /** The earliest arrival time of the next frame that is taken. */
  dueMs: number
  /** Index of the storeEverySeconds interval of the last stored frame. */
  storedInterval: number | undefined
  /** By topic, because Frigate repeats the snapshot of each kind of object. */
  readonly images: LruMap<LastImage>
}

interface LastImage {
  readonly digest: string
  readonly firstMs: number
  lastMs: number
  repeats: number
  isStored: boolean
}

/** Bounds the memory for frames that wait for a prediction. */
export const MAX_CAMERAS = 64
const MAX_TOPICS = 128
const MAX_LABEL_LENGTH = 256
/** Frigate sends a snapshot again when its object leaves, so a single repeat means nothing. */
const MIN_FROZEN_REPEATS = 3
/** A camera counts as present for this long after its last frame. */
const PRESENT_MS = 3_600_000
/** Rejected frames are reported as a problem once no frame has been accepted for this long. */
const PROBLEM_WINDOW_MS = 60_000

export class FrameIntake implements SensorIntake {
  readonly guessed: Record<string, number> = {}
  readonly breaks = { gaps: 0, clockSteps: 0 }
  lastReadingMs: number | undefined
  readonly #sensor: Sensor
  readonly #settings: FrameSettings
  readonly #listeners: FrameListeners
  readonly #fixedDevice: string | undefined
  readonly #topic: Topic
  readonly #skips = new SkipCounter()
  readonly #cameras = new LruMap<Camera>(MAX_CAMERAS)
  #lastRejection = ''

  constructor(sensor: Sensor, node: string, listeners: FrameListeners) {
    this.#sensor = sensor
    this.#settings = sensor.frames ?? FrameSettings.parse({})
    this.#listeners = listeners
    this.#fixedDevice = getFixedDevice(sensor, node)
    this.#topic = parseTopicTemplate(sensor.mqtt?.topic ?? '', node, { hasLabel: true })
  }

  get counts(): Readonly<SkipTotals> {
    return this.#skips.totals
  }

  get skipped(): Readonly<Record<string, number>> {
    return this.#skips.byReason
  }

  take(message: ReceivedMessage): void {
    const { topic, arrivedMs } = message
    const levels = topic.split('/')
    const device = this.#fixedDevice ?? levels[this.#topic.device ?? -1]?.trim() ?? ''
    const label = levels[this.#topic.label ?? -1]?.slice(0, MAX_LABEL_LENGTH)
    const jpeg = this.#parse(message.payload)
    const camera = jpeg && this.#admit(device, arrivedMs)
    if (!camera || !this.#isDue(camera, arrivedMs)) return
    // The copy keeps the frame from holding on to a larger network buffer.
    const frame = { jpeg: new Uint8Array(jpeg.bytes), label }
    const row = { sensor: this.#sensor.name, device, timeMs: arrivedMs, values: [], frame }
    this.#ingest(row, message, { camera, image: recordImage(camera, message, jpeg) })
  }

  skip(reason: string, detail: string): void {
    if (this.#skips.add(reason, detail, 1) && reason !== 'unknownTime') this.#lastRejection = detail
  }

  closeDueSteps(nowMs: number): void {
    this.#skips.advance(nowMs)
  }

  countDevices(nowMs: number): number {
    const presentMs = Math.max(PRESENT_MS, 3 * this.#intervalMs)
    return [...this.#cameras.values()].filter(({ seenMs }) => nowMs - seenMs < presentMs).length
  }

  /** The message names neither a camera nor a label, because both may come from topics. */
  getProblem(nowMs: number): Problem | undefined {
    const windowMs = Math.max(PROBLEM_WINDOW_MS, 3 * this.#intervalMs)
    const isFrozenNow = (image: LastImage) =>
      image.repeats >= MIN_FROZEN_REPEATS && this.#isFrozen(image) && nowMs - image.lastMs < windowMs
    const frozen = [...this.#cameras.values()].filter(({ images }) => [...images.values()].some(isFrozenNow))
    if (frozen.length > 0) {
      const message = `${frozen.length} of ${this.#cameras.size} cameras have repeated one image for more than ${this.#settings.frozenAfterSeconds} s: restart the camera, or raise frames.frozenAfterSeconds`
      return { reason: 'CameraFrozen', message }
    }
    if (this.#lastRejection !== '' && nowMs - (this.lastReadingMs ?? -Infinity) >= windowMs)
      return { reason: 'MessagesRefused', message: `no valid frames; last error: ${this.#lastRejection}` }
    const message = this.#skips.describeHighShare()
    return message === undefined ? undefined : { reason: 'ReadingsDropped', message }
  }

  get #intervalMs(): number {
    return 1000 / (this.#settings.perSecond ?? Infinity)
  }

  #parse(payload: Uint8Array): Jpeg | undefined {
    const limit = getFrameLimit(this.#sensor.maximumBytes)
    const jpeg = payload.length > limit ? undefined : parseJpeg(payload)
    if (jpeg) return jpeg
    if (payload.length > limit) this.skip('tooLarge', describeFrameLimit(limit))
    else if (isJpeg(payload)) this.skip('brokenFrame', 'frame is an incomplete JPEG')
    else this.skip('notJpeg', 'message is not a JPEG: subscribe only to the topics with images')
    return undefined
  }

  #admit(device: string, nowMs: number): Camera | undefined {
    const [leastRecent] = this.#cameras.values()
    const isFull = this.#cameras.size >= MAX_CAMERAS && nowMs - (leastRecent?.seenMs ?? 0) < PRESENT_MS
    if (!isDeviceName(device))
      this.skip('invalidPayload', 'device is not a valid name: use 1 to 128 characters without /, + and #')
    else if (isFull && !this.#cameras.has(device))
      this.skip('tooManyDevices', `more than ${MAX_CAMERAS} cameras within an hour: use several sensors`)
    else {
      const camera = this.#cameras.getOrInsertComputed(device, createCamera)
      camera.seenMs = nowMs
      return camera
    }
    return undefined
  }

  /** Keeps the average rate, but tolerates frames that come half an interval early, as polled snapshots do. */
  #isDue(camera: Camera, nowMs: number): boolean {
    const intervalMs = this.#intervalMs
    if (camera.dueMs - nowMs > Math.ceil(intervalMs)) {
      this.breaks.clockSteps += 1
      camera.dueMs = nowMs
    }
    if (nowMs < camera.dueMs) {
      this.skip('frameRate', 'frame exceeds frames.perSecond')
      return false
    }
    camera.dueMs = Math.max(camera.dueMs + intervalMs, nowMs + intervalMs / 2)
    return true
  }

  #isFrozen({ firstMs, lastMs }: LastImage): boolean {
    const { frozenAfterSeconds } = this.#settings
    return frozenAfterSeconds > 0 && lastMs - firstMs >= frozenAfterSeconds * 1000
  }

  #isLive(image: LastImage): boolean {
    if (image.repeats === 0 || this.#settings.frozenAfterSeconds === 0) return true
    // A polled camera may just be slower than the poll. A repeated message shows the past.
    return this.#sensor.camera !== undefined && !this.#isFrozen(image)
  }

  #ingest(row: Row, message: ReceivedMessage, { camera, image }: { camera: Camera; image: LastImage }): void {
    const isQueued = message.queuedSinceMs !== undefined
    this.lastReadingMs = message.arrivedMs
    this.#lastRejection = ''
    this.#skips.addAccepted()
    if (this.#isLive(image)) this.#listeners.act({ ...row, isQueued })
    // Copies of an image would be in both the training and the held-out samples.
    if (image.isStored) this.skip('repeatedFrame', 'frame repeats the previous image')
    else if (isQueued && row.frame?.label === undefined)
      this.skip('unknownTime', 'frame was queued at the broker, so its time and label are unknown')
    else image.isStored = this.#storeIfDue(camera, row, isQueued)
  }

  #storeIfDue(camera: Camera, row: Row, isQueued: boolean): boolean {
    const { storeEverySeconds } = this.#settings
    const interval = storeEverySeconds && Math.floor(row.timeMs / 1000 / storeEverySeconds)
    if (interval !== undefined && interval === camera.storedInterval) {
      this.skip('storeRate', 'frame exceeds frames.storeEverySeconds')
      return false
    }
    camera.storedInterval = interval
    if (isQueued) this.guessed['queuedWithoutTime'] = (this.guessed['queuedWithoutTime'] ?? 0) + 1
    this.#listeners.store(row)
    return true
  }
}

function createCamera(): Camera {
  return { seenMs: 0, dueMs: -Infinity, storedInterval: undefined, images: new LruMap(MAX_TOPICS) }
}

/** Compares only the pixels, because a frozen camera may keep updating the time in its metadata. */
function recordImage({ images }: Camera, { topic, arrivedMs }: ReceivedMessage, { scans }: Jpeg): LastImage {
  const digest = hash('sha256', scans)
  const last = images.get(topic)
  if (last?.digest === digest) return Object.assign(last, { lastMs: arrivedMs, repeats: last.repeats + 1 })
  const image = { digest, firstMs: arrivedMs, lastMs: arrivedMs, repeats: 0, isStored: false }
  images.set(topic, image)
  return image
}
