import { RELEASES } from './releases.ts'
import { describeUpgrades } from './rolling-upgrade.ts'

describeUpgrades(RELEASES.slice(-1))
