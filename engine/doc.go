// Package engine checks a host against its catalog, and applies the difference. Every program that does one or the other
// starts with Open, which joins a catalog, the plugins and a machine.
//
// The work itself is done in the packages below: catalog reads and validates, plan observes and plans, apply executes, journal
// records. [Engine.Judge] and [Engine.Pruner] hand out the subjects around an apply.
//
// The engine prints nothing. If the catalog has mistakes, Open returns a *CatalogError with the findings.
//
// # Supported names
//
// A program that embeds the engine, as examples/embed does, can rely on these names:
//
//   - [Open], and [Config] with Catalog, Host and Plugins
//   - [Engine.Check] with [CheckOptions], and [Engine.Close]
//   - Items of the [Report], with Action.Verb, Resource.ID and Reason.Text
//   - Modules of gyrum.ai/plugins
//   - ServeModule of gyrum.ai/engine/plugin
//
// Every other exported name of the module serves gyrum's own programs, and may change in any
// release.
package engine
