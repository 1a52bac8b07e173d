import { alerts } from '@rollcall/alerts'
import { calls } from '@rollcall/calls'
import { cards } from '@rollcall/cards'
import { discovery } from '@rollcall/discovery'
import { encoder } from '@rollcall/encoder'
import { links } from '@rollcall/links'
import { login } from '@rollcall/login'
import { rekey } from './rekey/module.ts'

/** In the order of their start. */
export const MODULES = [alerts, login, links, cards, encoder, calls, discovery, rekey] as const
