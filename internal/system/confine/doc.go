// Package confine takes from a process what a check does not need: the right to write (with Landlock), and the
// capabilities that let root do more than read. This also holds for every program that the process starts, and it
// cannot be undone.
//
//	status := confine.Reading(0, "/var/cache/gyrum")
//	fmt.Println(status) // confined: landlock abi 4, writes only below /var/cache/gyrum; capabilities: dac_read_search
//
// It protects against mistakes, in gyrum and in the programs that a check runs. It does not stop an attacker: a
// process of uid 0 that may talk to the service manager can let the manager make changes. Plugins are confined by
// their sandbox, not by this package.
//
// The package knows no resources and no plugins.
package confine
