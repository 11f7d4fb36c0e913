import { expect, it } from 'vitest'
import { Agenda } from './agenda.ts'

it('runs events by time and then by name, regardless of insertion order', async () => {
  const agenda = new Agenda(1000)
  const seen: string[] = []
  const add = (atMs: number, name: string): (() => void) =>
    agenda.add({ atMs, name, happen: () => void seen.push(`${name} ${agenda.now()}`) })
  add(1500, 'b')
  add(1500, 'a')
  agenda.after(500, () => void seen.push(`hub ${agenda.now()}`))
  add(1200.4, 'z')
  const cancel = add(1300, 'never')
  add(900, 'past')
  cancel()
  expect(agenda.next(2).map(({ name }) => name)).toEqual(['past', 'z'])
  while (await agenda.proceed());
  expect(seen).toEqual(['past 1000', 'z 1201', 'hub 1500', 'a 1500', 'b 1500'])
})
