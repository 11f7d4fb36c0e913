export { type Clock, createClock } from '#lib/clock.ts'
