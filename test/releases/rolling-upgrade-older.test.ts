import { RELEASES } from './releases.ts'
import { describeUpgrades } from './rolling-upgrade.ts'

// Nodes of format 1 cannot connect to later ones.
describeUpgrades(RELEASES.slice(0, -1).filter(({ storeFormat }) => storeFormat > 1))
