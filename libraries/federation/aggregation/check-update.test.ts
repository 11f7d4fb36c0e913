import { createHash } from 'node:crypto'
import { mkdtemp, open, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { replayIntoCheck } from '../wire/transfer/receive-body.ts'
import { Float32Scan, UpdateCheck, type UpdateVerdict } from './check-update.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'

let directory: string
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-check-'))
})
afterAll(async () => rm(directory, { recursive: true, force: true }))

const toBytes = (values: readonly number[]): Buffer => Buffer.from(Float32Array.from(values).buffer)
const computeDigest = (bytes: Uint8Array): string =>
  `sha256:${createHash('sha256').update(bytes).digest('hex')}`
const newCheck = (): UpdateCheck => new UpdateCheck(new Float32Scan(referenceKernels))

function checkUpdate(bytes: Uint8Array, expected: { size: number; digest?: string }): UpdateVerdict {
  const check = newCheck()
  check.push(bytes)
  return check.verdict({ digest: computeDigest(bytes), ...expected })
}

describe('UpdateCheck', () => {
  const good = toBytes([1, -0, 3.4e38, 1e-45])
  it.each([
    { name: 'rejects an update that is too long', bytes: good, size: 12, want: 'has 16 bytes; expected 12' },
    {
      name: 'rejects an update that is too short',
      bytes: good,
      size: 20,
      want: 'has 16 bytes; expected 20',
    },
    {
      name: 'rejects an update that contains NaN',
      bytes: toBytes([1, Number.NaN]),
      size: 8,
      want: 'value 1 is not a finite',
    },
    {
      name: 'rejects an update that contains infinity',
      bytes: toBytes([-Infinity]),
      size: 4,
      want: 'value 0 is not a finite',
    },
  ])('$name', ({ bytes, size, want }) => {
    expect(checkUpdate(bytes, { size })).toMatchObject({
      ok: false,
      detail: expect.stringContaining(want) as string,
    })
  })

  it('accepts a valid update and returns its squared norm', () => {
    expect(checkUpdate(toBytes([3, -4]), { size: 8 })).toEqual({ ok: true, squaredNorm: 25 })
  })

  it('rejects an update whose digest does not match', () => {
    const verdict = checkUpdate(good, { size: 16, digest: computeDigest(Buffer.from('other')) })
    expect(verdict).toMatchObject({
      ok: false,
      detail: expect.stringContaining('; expected sha256:') as string,
    })
  })

  it('accepts an update whose values would overflow float32 if summed', () => {
    const verdict = checkUpdate(toBytes(new Array<number>(1000).fill(-3.4e38)), { size: 4000 })
    expect(verdict).toMatchObject({ ok: true })
  })
})

describe('UpdateCheck on a resumed upload', () => {
  const values = Array.from({ length: 700_001 }, (_, i) => Math.sin(i))
  const bytes = toBytes(values)

  it.each([0, 1, 1_048_577, bytes.length])('replays the first %i bytes from disk', async (known) => {
    const path = join(directory, 'update')
    await writeFile(path, bytes.subarray(0, known))
    const check = newCheck()
    const file = await open(path)
    await replayIntoCheck(check, file, known)
    await file.close()
    expect(check.size).toBe(known)
    check.push(bytes.subarray(known))
    expect(check.verdict({ size: bytes.length, digest: computeDigest(bytes) })).toEqual(
      checkUpdate(bytes, { size: bytes.length }),
    )
  })

  it('fails when the partial file is shorter than the resume offset', async () => {
    const path = join(directory, 'short')
    await writeFile(path, bytes.subarray(0, 10))
    const file = await open(path)
    await expect(replayIntoCheck(newCheck(), file, 11)).rejects.toThrow('ends at byte 10, not at 11')
    await file.close()
  })
})

describe('Float32Scan', () => {
  it('reports the first non-finite value, or the norm if all values are finite, for any bit patterns and chunk boundaries', async () => {
    const special = fc.constantFrom(0x7f800000, 0xff800000, 0x7fc00000)
    const patterns = fc.array(fc.oneof({ weight: 6, arbitrary: fc.nat(0xffffffff) }, special), {
      maxLength: 12,
    })
    const cuts = fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 60 })
    await fc.assert(
      fc.property(patterns, cuts, (bits, lengths) => {
        const bytes = new Uint8Array(Uint32Array.from(bits).buffer)
        const values = new Float32Array(bytes.buffer)
        const scan = new Float32Scan(referenceKernels)
        for (let at = 0, turn = 0; at < bytes.length; turn++) {
          const length = lengths[turn % lengths.length] ?? 1
          scan.push(bytes.subarray(at, at + length))
          at += length
        }
        const first = values.findIndex((value) => !Number.isFinite(value))
        if (first < 0) {
          const whole = new Float32Scan(referenceKernels)
          whole.push(bytes)
          expect(scan.problem).toBeUndefined()
          expect(scan.squaredNorm).toBe(whole.squaredNorm)
        } else expect(scan.problem).toContain(`value ${first} is not a finite number`)
      }),
      { numRuns: 500 },
    )
  })
})
