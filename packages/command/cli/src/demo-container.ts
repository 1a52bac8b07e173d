/**
 * Entry point of the demo containers in docker-compose.yml: `node demo-container.js NAME PORT run …` serves a service of the demo,
 * and runs the command in the same process.
 */

import { SHOP, type ShopName, serveShop } from '@rollcall/dev'
import { main } from './main.ts'

const [name = '', port, ...args] = process.argv.slice(2)
if (!Object.hasOwn(SHOP, name)) throw new Error(`unknown service ${name}; expected one of ${Object.keys(SHOP)}`)
await serveShop(name as ShopName, '0.0.0.0', Number(port))
process.exit(await main(args))
