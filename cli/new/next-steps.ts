import { formatCommand } from '#local/folder/trainers.ts'
import { CITY, TRAINER_EXAMPLES, type Example } from './examples.ts'

export function formatNextSteps(example: Example | typeof CITY, folder: string): string {
  if (example === CITY) return `Next: tributary run ${formatCommand([folder])} --allow-programs`
  if (!TRAINER_EXAMPLES.includes(example)) return `Next: tributary run ${formatCommand([folder])}`
  const commands = [
    formatCommand(['cd', folder]),
    'python3 -m venv .venv && . .venv/bin/activate',
    'pip install -r requirements.txt',
    'tributary run . --allow-trainer --out out',
  ]
  return ['Next:', ...commands].join('\n  ')
}
