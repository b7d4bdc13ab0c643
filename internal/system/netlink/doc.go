// Package netlink sends single requests to the network stack of Linux, in the network namespace of the calling thread. Minimal hosts lack
// the program ip.
package netlink
