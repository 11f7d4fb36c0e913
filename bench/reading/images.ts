// Compares Tributary's reader with numpy.load on an .npz file of eight 224 × 224 × 3 images.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

import { type Row, row } from '#build/report/rows.ts'
import { median } from '../statistics.ts'
import { measureOurs, measurePeer } from './measure.ts'

const REPETITIONS = 5
const WRITE = `
import sys, numpy
x = numpy.random.default_rng(1).integers(0, 256, (8, 224, 224, 3))
label = numpy.arange(8) % 2
numpy.savez(sys.argv[1], x=(x / 256).astype("float32"), label=label)
numpy.savez_compressed(sys.argv[2], x=x.astype("uint8"), label=label)`

export function measureImages(dir: string, python: string): Row[] {
  const files = { float32: join(dir, 'plain.npz'), 'compressed uint8': join(dir, 'compressed.npz') }
  execFileSync(python, ['-c', WRITE, ...Object.values(files)])
  return Object.entries(files).map(([kind, file]) => {
    const runs = Array.from({ length: REPETITIONS }, () => ({
      ours: measureOurs(file),
      numpy: measurePeer(python, 'numpy', file),
    }))
    if (runs.some(({ ours, numpy }) => ours.sum !== numpy.sum))
      throw new Error(`${kind}: Tributary and NumPy read different values`)
    const theirs = median(runs.map(({ numpy }) => numpy.seconds))
    return row({
      name: `CPU time for eight images of 224 × 224 × 3 from .npz, ${kind}`,
      value: median(runs.map(({ ours }) => ours.seconds)),
      unit: 's',
      goal: 0.2,
      direction: 'atMost',
      note: `numpy.load ${theirs.toFixed(3)} s; Tributary also builds and hashes 150,528 column names`,
    })
  })
}
