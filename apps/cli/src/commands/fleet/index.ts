import { Command } from 'commander'
import { joinCommand, leaveCommand, showCommand, syncCommand } from './machine.ts'
import {
  changeFleetAddressCommand,
  initCommand,
  joinCodeCommand,
  machinesCommand,
  policyCommand,
  removeCommand,
  serveCommand,
} from './operator.ts'

export function fleetCommand(): Command {
  const fleet = new Command('fleet').description(
    'manage many machines of one organisation: one policy says when they work, and for whom',
  )
  for (const command of [
    initCommand(),
    serveCommand(),
    joinCodeCommand(),
    policyCommand(),
    machinesCommand(),
    removeCommand(),
    changeFleetAddressCommand(),
    joinCommand(),
    showCommand(),
    syncCommand(),
    leaveCommand(),
  ]) {
    fleet.addCommand(command)
  }
  return fleet
}
