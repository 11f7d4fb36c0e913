// Preload this module to bind every TCP server to 127.0.0.1 instead of all interfaces.
import { Server } from 'node:net'

const ADDRESS = '127.0.0.1'
type Listen = (this: Server, ...given: unknown[]) => Server

// eslint-disable-next-line @typescript-eslint/unbound-method -- called with its own server below
const listen = Server.prototype.listen as Listen
const onLoopback: Listen = function (first, ...others) {
  if (typeof first === 'object' && first !== null && 'port' in first) {
    return listen.call(this, { ...first, host: ADDRESS }, ...others)
  }
  if (typeof first !== 'number') return listen.call(this, first, ...others)
  return listen.call(this, first, ADDRESS, ...others.filter((each) => typeof each === 'function'))
}
Object.assign(Server.prototype, { listen: onLoopback })
