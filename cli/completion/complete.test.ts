import { expect, it } from 'vitest'
import { createProgram } from '../program.ts'
import { complete } from './complete.ts'

const program = createProgram({
  entry: new URL(import.meta.url),
  environment: {},
  now: () => 0,
  random: () => 0,
})

/** The only name of each source is the source itself, followed by the namespace on the command line. */
async function completeLine(line: string): Promise<string> {
  const text = await complete(program, line.split(' '), (source, { values }) =>
    Promise.resolve([[[source, ...(values.get('namespace') ?? [])].join('.')]]),
  )
  return text.replaceAll(/\t.*/g, '').trim().replaceAll('\n', ' ')
}

it.each([
  ['wh', 'why :4'],
  ['__', ':4'],
  ['rollout ab', 'abort :4'],
  ['why --fa', '--fail-on :4'],
  ['why --fail-on ', 'critical warning :4'],
  ['compare -o h', 'html :4'],
  ['compare --output=c', '--output=csv :4'],
  ['compare -oj', '-ojson :4'],
  ['completion f', 'fish :4'],
  ['why ', 'objects :4'],
  ['why a ', ':4'],
  ['why -n plant ', 'objects.plant :4'],
  ['why -nplant ', 'objects.plant :4'],
  ['why -n=plant ', 'objects.plant :4'],
  ['rollout promote --full --namespace=plant ', 'models.plant :4'],
  ['why -n ', 'namespaces :4'],
  ['status -A --context ', 'contexts :4'],
  ['watch ', 'rounds :4'],
  ['compare a b ', 'campaigns :4'],
  ['compare campaigns ', ':4'],
  ['export ', 'campaigns :4'],
  ['push ', 'models :4'],
  ['push digits ', ':0'],
  ['why --kubeconfig ', ':0'],
  ['model inspect ', ':0'],
  ['why --as ', ':4'],
  ['why --unknown ', 'objects :4'],
])('completes "%s" with "%s"', async (line, expected) => {
  expect(await completeLine(line)).toBe(expected)
})

it('offers no name that a shell would interpret', async () => {
  const names = ['$(id)', 'a b', 'a;b', '\u001b[2J', ':0', 'me@arn:aws/x'].map((name) => [name] as const)
  expect(await complete(program, ['why', '--context', ''], () => Promise.resolve(names))).toBe(
    'me@arn:aws/x\n:4\n',
  )
})

it('offers nothing if the cluster fails', async () => {
  expect(await complete(program, ['why', ''], () => Promise.reject(new Error('down')))).toBe(':4\n')
})
