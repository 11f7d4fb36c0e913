import { expect, it } from 'vitest'
import { findType, getPlanType } from './campaign-types.ts'

it.each([
  { task: undefined, trainer: undefined, want: { name: 'BuiltinTraining', task: 'Training' } },
  { task: 'Evaluation', trainer: 'Container', want: { name: 'ContainerEvaluation', task: 'Evaluation' } },
  { task: 'Statistics', trainer: 'Container', want: { name: 'Statistics', runsUserCode: false } },
  { task: 'Newer', trainer: undefined, want: { task: 'Newer', publishes: false, hasUpdates: false } },
  { task: 'Training', trainer: 'Newer', want: { name: 'BuiltinTraining' } },
])('finds the type of task $task with trainer $trainer', ({ task, trainer, want }) => {
  expect(findType(task, trainer)).toMatchObject(want)
})

it("recognizes a plan's engine by its settings", () => {
  expect(getPlanType({ training: { local: {} } }).name).toBe('BuiltinTraining')
  expect(getPlanType({ training: { local: { trainer: '{}' } } }).name).toBe('ContainerTraining')
})
