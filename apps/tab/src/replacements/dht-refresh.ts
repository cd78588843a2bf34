/** Replaces the routing table refresh of @libp2p/kad-dht, which has 50 kB of data. The mesh turns it off anyway. */
export class RoutingTableRefresh {
  refreshTable(): void {}
}
