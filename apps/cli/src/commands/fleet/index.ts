import { Command } from 'commander'
import {
  createFleetJoinCommand,
  createFleetLeaveCommand,
  createFleetShowCommand,
  createFleetSyncCommand,
} from './machine.ts'
import {
  createChangeAddressCommand,
  createFleetInitCommand,
  createFleetMachinesCommand,
  createFleetPolicyCommand,
  createFleetRemoveCommand,
  createFleetServeCommand,
  createJoinCodeCommand,
} from './operator.ts'

export function fleetCommand(): Command {
  const fleet = new Command('fleet').description(
    'manage many machines of one organisation: one policy says when they work, and for whom',
  )
  for (const command of [
    createFleetInitCommand(),
    createFleetServeCommand(),
    createJoinCodeCommand(),
    createFleetPolicyCommand(),
    createFleetMachinesCommand(),
    createFleetRemoveCommand(),
    createChangeAddressCommand(),
    createFleetJoinCommand(),
    createFleetShowCommand(),
    createFleetSyncCommand(),
    createFleetLeaveCommand(),
  ]) {
    fleet.addCommand(command)
  }
  return fleet
}
