import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** Returns a .tflite file that testdata/make_models.py recorded. */
export function readFixture(name: string): Buffer {
  return gunzipSync(readFileSync(new URL(`../testdata/${name}.tflite.gz`, import.meta.url)))
}
