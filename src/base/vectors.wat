;; Loops over the bytes of mail, sixteen at a step. vectors.ts brings the bytes here and says what the loops are for.
;; Each takes at least one step, and whole steps: it may look at fifteen bytes behind its end.
;;
;; `npm run vectors` makes vectors-binary.ts of this file.
(module
  (memory (export "memory") 2 2)

  ;; Each byte of $out is that of $in, with four bytes of $before added (XOR). These stand 145, 183, 211 and 300 words
  ;; of 8 bytes further back. The offsets below count from the farthest.
  (func (export "fold") (param $in i32) (param $before i32) (param $out i32) (param $length i32)
    (local $at i32) (local $farthest i32)
    (local.set $before (i32.sub (local.get $before) (i32.const 2400)))
    (loop $step
      (local.set $farthest (i32.add (local.get $before) (local.get $at)))
      (v128.store (i32.add (local.get $out) (local.get $at))
        (v128.xor
          (v128.load (i32.add (local.get $in) (local.get $at)))
          (v128.xor
            (v128.xor (v128.load (local.get $farthest)) (v128.load offset=712 (local.get $farthest)))
            (v128.xor (v128.load offset=936 (local.get $farthest)) (v128.load offset=1240 (local.get $farthest))))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $step (i32.lt_u (local.get $at) (local.get $length)))))

  (func (export "countLineFeeds") (param $at i32) (param $end i32) (result i32)
    (local $count i32) (local $lf v128)
    (local.set $lf (i8x16.splat (i32.const 0x0a)))
    (loop $step
      (local.set $count
        (i32.add (local.get $count) (i32.popcnt (i8x16.bitmask (i8x16.eq (v128.load (local.get $at)) (local.get $lf))))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $step (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $count))

  ;; Whether a byte is NUL, or is CR and the next one is not LF, or is not CR and the next one is LF.
  (func (export "hasStray") (param $at i32) (param $end i32) (result i32)
    (local $found v128) (local $bytes v128) (local $cr v128) (local $lf v128) (local $nul v128)
    (local.set $cr (i8x16.splat (i32.const 0x0d)))
    (local.set $lf (i8x16.splat (i32.const 0x0a)))
    (loop $step
      (local.set $bytes (v128.load (local.get $at)))
      (local.set $found
        (v128.or
          (local.get $found)
          (v128.or
            (i8x16.eq (local.get $bytes) (local.get $nul))
            (v128.xor
              (i8x16.eq (local.get $bytes) (local.get $cr))
              (i8x16.eq (v128.load offset=1 (local.get $at)) (local.get $lf))))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $step (i32.lt_u (local.get $at) (local.get $end))))
    (v128.any_true (local.get $found))))
