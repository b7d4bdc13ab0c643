// Package gyrum is the top of the module, and has no code. go generate builds the resource types
// here, which the programs in cmd then embed.
package gyrum

//go:generate go run ./tools/pluginbuild
