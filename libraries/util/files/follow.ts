// A value that follows files, such as those of a mounted Secret. Missing or invalid files never replace a good value.
// The files are polled, because the kubelet updates them by swapping symlinks.
import { getErrorMessage } from '../errors.ts'
import { readFileBounded } from './bounded.ts'

const POLL_INTERVAL_MS = 2_000
const MAX_FILE_BYTES = 1024 * 1024

export interface FollowOptions<T> {
  /** Names the value in the log. */
  readonly what: string
  readonly paths: readonly string[]
  /** Gets the text of each file. Throws if they are invalid. */
  readonly parse: (...texts: string[]) => T
  /** Applies until the files are valid for the first time. Without it, invalid files are an error at the start. */
  readonly fallback?: T
  readonly log: Record<'info' | 'error', (fields: object, message: string) => void>
  /** Ends the polling. Without it, the caller calls `reload`. */
  readonly signal?: AbortSignal
}

export interface Followed<T> {
  readonly get: () => T
  /** Never rejects. */
  readonly reload: () => Promise<void>
  onChange?: (value: T) => void
}

export async function followFiles<T>(options: FollowOptions<T>): Promise<Followed<T>> {
  const { what, paths, parse, log, signal } = options
  const read = async (): Promise<string[]> =>
    await Promise.all(paths.map(async (path) => (await readFileBounded(path, MAX_FILE_BYTES)).toString()))
  let loaded = options.fallback === undefined ? await read() : undefined
  let value = loaded ? parse(...loaded) : (options.fallback as T)
  let problem = ''
  const reload = async (): Promise<void> => {
    let texts: string[] = []
    try {
      texts = await read()
      if (texts.some((text, index) => text !== loaded?.[index])) {
        value = parse(...texts)
        if (loaded) log.info({ paths }, `reloaded ${what}`)
        loaded = texts
        followed.onChange?.(value)
      }
      problem = ''
    } catch (error) {
      // A program that has a fallback need not be given the files at all.
      if (getErrorMessage(error) === problem || (!loaded && texts.join('') === '')) return
      problem = getErrorMessage(error)
      log.error({ paths, error: problem }, `failed to reload ${what}; keeping the previous one`)
    }
  }
  const followed: Followed<T> = { get: () => value, reload }
  const schedule = (): void => {
    if (!signal || signal.aborted) return
    setTimeout(() => {
      reload().then(schedule, schedule)
    }, POLL_INTERVAL_MS).unref()
  }
  await reload()
  schedule()
  return followed
}
