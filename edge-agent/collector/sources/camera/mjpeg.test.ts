import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { fakeJpeg, segment } from '../../testing/frames.ts'
import { MjpegParser } from './mjpeg.ts'

const THUMBNAIL = segment(0xe1, Buffer.concat([Buffer.from('Exif--\0\0\n'), fakeJpeg('thumbnail')]))
const A = fakeJpeg('a\r\n--frame\r\n')
const B = fakeJpeg('b', THUMBNAIL)
const C = fakeJpeg('c')

const join = (...parts: (string | Buffer)[]) => Buffer.concat(parts.map((part) => Buffer.from(part)))
const part = (frame: Buffer) => join('--frame\r\nContent-Type: image/jpeg\r\n\r\n', frame, '\r\n')

/** Returns the frames and skip reasons in order. */
function parse(stream: Buffer, chunkBytes = stream.length, limit = 1000): (Buffer | string)[] {
  const events: (Buffer | string)[] = []
  const parser = new MjpegParser(limit, {
    onFrame: (frame) => events.push(Buffer.from(frame)),
    onSkip: (reason) => events.push(reason),
  })
  for (let at = 0; at < stream.length; at += chunkBytes) parser.push(stream.subarray(at, at + chunkBytes))
  return events
}

describe('MjpegParser', () => {
  it.each<[string, (frame: Buffer) => Buffer]>([
    ['without Content-Length', part],
    ['with Content-Length', (frame) => join(`--x\r\nContent-Length: ${frame.length}\r\n\r\n`, frame, '\r\n')],
    ['with a wrong Content-Length', (frame) => join('--x\r\nContent-Length: 7\r\n\r\n', frame, '\r\n')],
    ['with bare line feeds', (frame) => join('--x\ncontent-type: image/jpeg\n\n', frame, '\n')],
    ['whose boundary has no dashes', (frame) => join('x\r\nContent-Type: image/jpeg\r\n\r\n', frame)],
    ['without headers', (frame) => join('----x\r\n', frame)],
    [
      'with the boundary after each frame',
      (frame) => join('Content-Type: image/jpeg\r\n\r\n', frame, '\r\n--x\r\n'),
    ],
    ['with padding after each frame', (frame) => part(join(frame, Buffer.alloc(3000)))],
    ['with a second image in each part', (frame) => part(join(frame, fakeJpeg('preview')))],
    ['with other parts', (frame) => join('--x\r\nContent-Type: text/plain\r\n\r\nmotion\r\n', part(frame))],
  ])('cuts a stream %s, however it is chunked', (_, wrap) => {
    const stream = join(...[A, B, C].map(wrap))
    for (const chunkBytes of [1, 2, 7, stream.length]) expect(parse(stream, chunkBytes)).toEqual([A, B, C])
  })

  it('delivers a frame before the next boundary arrives', () => {
    expect(parse(part(A).subarray(0, -2))).toEqual([A])
  })

  it('counts a frame that is cut off anywhere, and never delivers a thumbnail or a mix of frames', () => {
    for (let length = 3; length < B.length; length++) {
      const stream = join(part(B.subarray(0, length)), ...Array.from({ length: 30 }, () => part(B)))
      const [first, ...others] = parse(stream, 5)
      expect(first).toMatch(/brokenFrame|tooLarge/)
      expect(others.filter((event) => typeof event !== 'string' && !event.equals(B))).toEqual([])
      expect(others.at(-1)).toEqual(B)
    }
  })

  it.each([1, 10_000])('skips a frame above the limit, in chunks of %i bytes', (chunkBytes) => {
    const stream = join(part(A), part(fakeJpeg('x'.repeat(3000))), part(C))
    expect(parse(stream, chunkBytes)).toEqual([A, 'tooLarge', C])
  })

  it('terminates on any bytes', async () => {
    const piece = fc.constantFrom('\xff', '\xd8', '\xd9', '\xda', '\0', '\x02', '--\n', '\xff\xd8\xff')
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 60, size: 'max' }), (pieces) => {
        const events = parse(Buffer.from(pieces.join(''), 'latin1'), 3, 20)
        expect(events.every(({ length }) => length <= 20)).toBe(true)
      }),
      { seed: 37 },
    )
  })
})
