import { expect, it, onTestFinished, vi } from 'vitest'
import { keepProfileCounts, showProfileProblems } from './profile-problems.ts'

it('prints a problem of the start only if it lasts, and any other at once', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const lines: string[] = []
  let notify = (_event: object): void => undefined
  const subscribe = (listener: typeof notify) => {
    notify = listener
    return () => undefined
  }
  onTestFinished(showProfileProblems({ subscribe } as never, (line) => lines.push(line)))
  const report = (reason: string, seconds: number): string[] => {
    const condition = {
      type: 'Reporting',
      status: reason === 'Fine' ? 'True' : 'False',
      reason,
      message: 'm',
    }
    notify({ object: { metadata: { name: 'p' }, status: { conditions: [condition] } } })
    vi.advanceTimersByTime(seconds * 1000)
    return lines.splice(0)
  }
  expect([report('NodesSilent', 20), report('AgentUnreachable', 20), report('Fine', 60)].flat()).toEqual([])
  expect(report('NodesSilent', 20)).toEqual([])
  expect(report('NodesSilent', 20)).toEqual(['warning: DeviceProfile "p": Reporting: NodesSilent: m'])
  expect(report('NodesSilent', 60)).toEqual([])
  expect(report('Fine', 1)).toEqual(['DeviceProfile "p": Reporting again'])
  expect(report('ModelMismatch', 1)).toEqual(['warning: DeviceProfile "p": Reporting: ModelMismatch: m'])
})

it('prints the last counts at the end, although disconnected collectors have taken them from the status', () => {
  const lines: string[] = []
  const subscribe = (notify: (event: object) => void) => {
    const last = { skipped: { notJpeg: 2, repeatedFrame: 79 }, ignored: { backlog: 18 } }
    for (const status of [{ skipped: { notJpeg: 1 } }, last, {}])
      notify({ object: { metadata: { name: 'p' }, status } })
    notify({ object: { metadata: { name: 'clean' }, status: {} } })
    return () => undefined
  }
  keepProfileCounts({ subscribe } as never, (line) => lines.push(line))()
  expect(lines).toEqual([
    expect.stringContaining('"p" last reported skipped: repeatedFrame 79, notJpeg 2; ignored: backlog 18'),
  ])
})

it('warns once when Sparkplug births are missing', () => {
  const lines: string[] = []
  const subscribe = (notify: (event: object) => void) => {
    for (const skipped of [{ late: 1 }, { unknownAlias: 1 }, { unknownAlias: 2 }]) {
      lines.push('report')
      notify({ object: { metadata: { name: 'p' }, status: { skipped } } })
    }
    return () => undefined
  }
  showProfileProblems({ subscribe } as never, (line) => lines.push(line), 'add --rebirth')()
  expect(lines).toEqual(['report', 'report', 'warning: add --rebirth', 'report'])
})
