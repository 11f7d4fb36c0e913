import { expect, it, onTestFinished, vi } from 'vitest'
import { showProfileProblems } from './profile-problems.ts'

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
