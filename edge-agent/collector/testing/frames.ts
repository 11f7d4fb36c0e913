// Builds byte sequences with the structure of a JPEG, for tests that never decode them.
import type { Sensor } from '../configuration.ts'
import { makeSensor } from './sensors.ts'

export function segment(marker: number, body: Uint8Array | string): Buffer {
  const length = Buffer.byteLength(body) + 2
  return Buffer.concat([Buffer.from([0xff, marker, length >> 8, length & 0xff]), Buffer.from(body)])
}

/** `pixels` stands for the compressed data, and is followed by a stuffed 0xff and a restart marker. */
export function fakeJpeg(pixels: string, ...metadata: Buffer[]): Buffer {
  return Buffer.concat([
    Buffer.from([0xff, 0xd8]),
    ...metadata,
    segment(0xdb, 'quantization table'),
    segment(0xda, 'scan'),
    Buffer.from(pixels),
    Buffer.from([0xff, 0x00, 0xff, 0xd0, 0x01, 0xff, 0xd9]),
  ])
}

/** An HTTP camera, unless `fields` has `mqtt`. */
export function makeCamera(fields: object = {}): Sensor {
  const camera = 'mqtt' in fields ? undefined : { address: 'http://127.0.0.1/snapshot' }
  return makeSensor({ name: 'gate', mqtt: undefined, properties: undefined, frames: {}, camera, ...fields })
}
