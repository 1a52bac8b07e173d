/** A cluster with a demo on this machine: rollcall dev. */

export { SHOP, type ShopName } from './shop.ts'
export { serveShop } from './shop-server.ts'
