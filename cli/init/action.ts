// Checks which flags of `init` go together, and starts it for data or for a Flower app.
import type { Command } from 'commander'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import { print } from '../output/print.ts'
import type { FlowerFlags, InitFlags } from './flags.ts'

const ONLY_FLOWER = new Set(['allowTrainer', 'metric', 'timeout'])
const ALSO_FLOWER = new Set(['flower', 'data', 'test'])

export async function runInit(
  command: Command,
  folder: string,
  flags: InitFlags | FlowerFlags,
  now: Dependencies['now'],
): Promise<void> {
  checkFlags(command)
  await runAndReportErrors(async () => {
    const lines =
      'flower' in flags
        ? await (await import('./flower/init.ts')).initFlower(folder, flags)
        : await initFromData(folder, flags, now)
    await print(`${lines.join('\n')}\n`)
  })
}

async function initFromData(folder: string, flags: InitFlags, now: Dependencies['now']): Promise<string[]> {
  const [{ init }, { askOnTerminal }] = await Promise.all([import('./init.ts'), import('./question.ts')])
  // During a prompt, Ctrl-C arrives as a key press and would accept the default answer. Make it end the program.
  const interrupt = (): void => void process.kill(process.pid, 'SIGINT')
  const ask =
    process.stdin.isTTY && process.stderr.isTTY
      ? (question: string) => askOnTerminal(question, interrupt)
      : undefined
  const show = (text: string): void => void process.stderr.write(text)
  return await init(folder, flags, ask, { show, now, isTerminal: process.stderr.isTTY })
}

function checkFlags(command: Command): void {
  const given = command.opts()
  const isFlower = 'flower' in given
  if (!isFlower && !('data' in given))
    command.error("error: required option '--data <path...>' not specified")
  const stray = command.options.find((option) => {
    const name = option.attributeName()
    return name in given && !ALSO_FLOWER.has(name) && ONLY_FLOWER.has(name) !== isFlower
  })
  if (stray)
    command.error(
      `error: ${stray.long} ${isFlower ? 'does not apply' : 'applies only'} to --flower; remove it`,
    )
}
