//go:build ignore

#include "go_asm.h"
#include "textflag.h"

// This is the export _initialize. It sets the stack pointer and the current goroutine.
TEXT _rt0_wasm_wasip1_lib(SB),NOSPLIT,$0
	MOVD $runtime·pluginStack+(const_pluginStackSize-16)(SB), SP
	MOVD $runtime·g0(SB), g
	I32Const $0
	Call runtime·startPlugin(SB)
	Drop
	Return
