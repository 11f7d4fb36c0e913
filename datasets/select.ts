export { selectSamples } from './windows/select.ts'
