import type { Part } from '@rollcall/module'
import { type EncoderHost, Supervisor } from './supervisor.ts'

export const createPart = (host: EncoderHost): Part => {
  const supervisor = new Supervisor(host)
  return {
    routes: [],
    ports: { encoder: supervisor },
    start: (indexed) => supervisor.start(indexed),
    stop: () => supervisor.stop(),
  }
}
