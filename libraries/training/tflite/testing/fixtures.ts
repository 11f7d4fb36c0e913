import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

import { readTflite } from '../file/read.ts'
import { writeTflite } from '../file/write.ts'
import { isSupported } from '../translate.ts'

/** Returns a .tflite file that testdata/make_models.py recorded. */
export function readFixture(name: string): Buffer {
  return gunzipSync(readFileSync(new URL(`../testdata/${name}.tflite.gz`, import.meta.url)))
}

/** Returns the cnn as older converters name it: the first convolution's output also lists the second one. */
export function createFusedCnn(): Buffer {
  const model = readTflite(readFixture('cnn'), isSupported)
  const [output] = model.operators[0]?.outputs ?? []
  Object.assign(output ?? {}, { name: 'net/conv2d/Relu;net/conv2d_1/Conv2D;net/conv2d/Conv2D1' })
  return Buffer.concat(writeTflite(model).map(({ bytes }) => bytes))
}
