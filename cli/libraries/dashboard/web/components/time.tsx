// Relative times that advance while the page is open.
import { createContext, type ReactNode, use, useEffect, useState } from 'react'
import { formatAge, NONE } from '#dashboard/display/format.ts'

const NowContext = createContext(0)

interface Props {
  clock: () => number
  /** The time of a simulation, which replaces the clock. */
  virtualNow: number | undefined
  children: ReactNode
}

export function NowProvider({ clock, virtualNow, children }: Props): ReactNode {
  const [now, setNow] = useState(clock)
  useEffect(() => {
    const timer = setInterval(() => setNow(clock()), 1000)
    return () => clearInterval(timer)
  }, [clock])
  return <NowContext value={virtualNow ?? now}>{children}</NowContext>
}

export function Age({ time }: { time: string | undefined }): ReactNode {
  const now = use(NowContext)
  if (time === undefined) return NONE
  return (
    <time dateTime={time} title={time}>
      {formatAge(time, now)}
    </time>
  )
}
