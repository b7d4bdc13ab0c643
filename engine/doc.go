// Package engine checks a host against its catalog, and applies the difference. Every program that does one or the other
// starts with Open, which joins a catalog, the plugins and a machine.
//
// The work itself is done in the packages below: catalog reads and validates, plan observes and plans, apply executes, journal
// records. The engine prints nothing. If the catalog has mistakes, Open returns a *CatalogError with the findings.
package engine
