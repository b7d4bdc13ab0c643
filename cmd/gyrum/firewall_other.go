//go:build !linux

package main

func serveFirewall() {}
