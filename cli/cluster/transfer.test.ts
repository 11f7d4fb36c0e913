import { describe, expect, it } from 'vitest'
import { ChunkSize } from './chunk-size.ts'
import { ProgressBar } from './progress-bar.ts'

describe('ChunkSize', () => {
  it.each([
    { link: 'a fast link', bytesPerMs: 100_000, want: [128, 256, 512, 1024, 1024] },
    { link: '64 kbit/s', bytesPerMs: 8.192, want: [128, 40, 40, 40, 40] },
  ])('settles on $link', ({ bytesPerMs, want }) => {
    let nowMs = 0
    const chunks = new ChunkSize(() => nowMs)
    const sizes = want.map(() => {
      const bytes = chunks.next(false)
      nowMs += bytes / bytesPerMs
      return Math.round(bytes / 1024)
    })
    expect(sizes).toEqual(want)
  })

  it('halves after each failure, down to a minimum', () => {
    const chunks = new ChunkSize(() => 0)
    expect([false, true, true, true, true].map((failed) => chunks.next(failed) / 1024)).toEqual([
      128, 64, 32, 16, 16,
    ])
  })
})

describe('ProgressBar', () => {
  const record = (terminal: { isTTY: boolean; columns?: number }): string[] => {
    let text = ''
    {
      using bar = new ProgressBar({ ...terminal, write: (part) => (text += part) })
      bar.update('uploading', 2 ** 20, 2 ** 22)
      bar.note('retrying')
    }
    return text.split('\r\x1b[K')
  }

  it('redraws one line on a terminal, below notes, and clears it at the end', () => {
    const line = 'uploading [======                  ]  25%  1.0 MiB of 4.0 MiB'
    expect(record({ isTTY: true })).toEqual(['', line, 'retrying\n', line, ''])
    expect(record({ isTTY: true, columns: 10 })[1]).toBe('uploading')
  })

  it('prints only notes elsewhere', () => {
    expect(record({ isTTY: false })).toEqual(['retrying\n'])
  })
})
